aurora_module(limits_admission SOURCES agent_budget.cc budget_end.cc budgets.cc charges.cc session_caps.cc words.cc
  DEPS aurora::base aurora::base_types aurora::limits_ledger aurora::limits_remote aurora::limits_sessions)
