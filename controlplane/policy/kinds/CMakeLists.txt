aurora_module(policy_kinds
  SOURCES admin_token.cc budget.cc catalog.cc field.cc guardrail.cc last_good.cc pricing.cc rate_limit.cc resolve.cc
       validate.cc workflow.cc
  DEPS aurora::base aurora::proto aurora::policy_replication
  PRIVATE_DEPS absl::time aurora::policy_rbac aurora::http aurora::provider PkgConfig::RE2)
