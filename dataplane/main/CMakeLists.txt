aurora_module(dataplane
  SOURCES agent_wiring.cc body_wiring.cc backup_calls.cc cache_wiring.cc commit_watch.cc entry.cc explain_wiring.cc failover_wiring.cc
       job_wiring.cc jwt_wiring.cc limits_wiring.cc metering_wiring.cc ops_routes.cc policy_wiring.cc price_wiring.cc process.cc
       process_metrics.cc provider_trials.cc provider_wiring.cc published_snapshots.cc role_wiring.cc
       budget_calls.cc capacity_wiring.cc telemetry_wiring.cc tls_wiring.cc unknown_parameters.cc
       control_calls.cc erasure_calls.cc operation_events.cc plan_wiring.cc policy_services.cc reach_wiring.cc
       hosting_survey.cc known_peers.cc revocation_wiring.cc unpriced_models.cc workers.cc
  DEPS aurora::server_downstream aurora::server_role
       aurora::proxy_explain aurora::http_headers aurora::limits_driver aurora::plan_driver
       aurora::snapshot_builder aurora::telemetry_metering aurora::metrics aurora::telemetry_otlp aurora::idprovider
       aurora::routing_auth aurora::routing_pacing aurora::rolepage aurora::process aurora::channel aurora::proto
       aurora::telemetry_records aurora::routing_reach_driver aurora::guardrails_restored_driver
       aurora::erasure aurora::waiting_room)
aurora_compiled_by(dataplane target)
target_compile_definitions(${target} PRIVATE AURORA_VERSION="${AURORA_VERSION}")
aurora_binary(aurora-dataplane SOURCES large_allocations.cc main.cc DEPS aurora::dataplane)
