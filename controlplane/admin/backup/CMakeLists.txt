aurora_module(admin_backup
  SOURCES audit_collector.cc audit_merge.cc collect.cc restore.cc usage_collector.cc usage_merge.cc
  DEPS aurora::admin_usage aurora::base aurora::policy_audit aurora::policy_backup aurora::proto aurora::sqlite
  PRIVATE_DEPS aurora::crypto)
