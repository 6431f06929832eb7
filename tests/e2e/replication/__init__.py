"""Policy replication and backups."""
