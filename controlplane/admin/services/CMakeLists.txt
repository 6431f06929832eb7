aurora_module(admin_services PCH messages
  SOURCES handover.cc services.cc system.cc
  DEPS aurora::admin_audit_copies aurora::admin_budgets aurora::admin_usage_copies aurora::changes_copies
       aurora::changes_watch)
