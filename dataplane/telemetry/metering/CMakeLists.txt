aurora_module(telemetry_metering
  SOURCES earlier_run.cc reprice.cc team_spend.cc texts.cc traffic_file.cc usage_ring.cc writer.cc
  DEPS aurora::base_types aurora::base
  PRIVATE_DEPS aurora::schema aurora::sqlite Threads::Threads)
