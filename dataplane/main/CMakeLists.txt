aurora_module(dataplane
  SOURCES commit_watch.cc entry.cc process.cc process_cache.cc process_explain.cc process_jwt.cc process_limits.cc
       process_metrics.cc process_page.cc process_policy.cc process_prices.cc process_providers.cc process_telemetry.cc
       process_agents.cc process_bodies.cc process_drain.cc process_tls.cc provider_trials.cc unpriced_models.cc
  DEPS aurora::server_downstream aurora::proxy_explain aurora::http_headers aurora::limits_driver
       aurora::snapshot_builder aurora::telemetry_metering aurora::metrics aurora::telemetry_otlp aurora::idprovider
       aurora::routing_auth aurora::rolepage aurora::process)
target_compile_definitions(aurora_dataplane PRIVATE AURORA_VERSION="${AURORA_VERSION}")
aurora_binary(aurora-dataplane SOURCES main.cc DEPS aurora::dataplane)
