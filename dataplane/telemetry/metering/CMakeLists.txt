aurora_module(telemetry_metering
  SOURCES earlier_run.cc failure_counts.cc guardrail_log.cc reprice.cc team_spend.cc texts.cc traffic_file.cc
          pending_charges.cc secrets.cc tag_bounds.cc usage_ring.cc writer.cc
  DEPS aurora::base_types aurora::base aurora::erasure aurora::log absl::flat_hash_map
  PRIVATE_DEPS aurora::config aurora::proto aurora::schema aurora::sqlite absl::inlined_vector Threads::Threads)
