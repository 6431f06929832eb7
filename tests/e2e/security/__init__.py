"""Authentication, RBAC, secrets, tenant isolation and the audit log."""
