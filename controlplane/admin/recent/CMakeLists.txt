aurora_module(admin_recent
  SOURCES first_turns.cc recent_traffic.cc
  DEPS aurora::admin_sums aurora::base aurora::proto aurora::schema
  PRIVATE_DEPS aurora::admin_usage aurora::policy_rbac aurora::uv)
