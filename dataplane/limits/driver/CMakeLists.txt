aurora_module(limits_driver
  SOURCES budget_watch.cc claims_codec.cc driver.cc frame_codec.cc frame_pacer.cc hint_codec.cc hub_link.cc
       budget_corrector.cc budget_messages.cc budget_statements.cc corrections.cc session_codec.cc session_link.cc
       backup.cc ledger_clock.cc instances.cc peers.cc provider_news.cc storage.cc totals_file.cc unsaved_spending.cc
       budget_labels.cc lost_counters.cc tunnel_link.cc
  DEPS aurora::base aurora::limits_admission aurora::routing_health aurora::limits_ledger aurora::limits_config
       aurora::limits_calendar aurora::limits_remote aurora::sqlite aurora::uv Threads::Threads
  PRIVATE_DEPS aurora::base_json aurora::crypto aurora::guardrails_engine aurora::log aurora::proto aurora::schema)
