aurora_module(guardrails_restored_driver SOURCES keeper.cc
  DEPS aurora::channel aurora::config aurora::crypto aurora::guardrails_restored aurora::log aurora::proto aurora::uv)
