aurora_module(telemetry_records
  SOURCES backlog.cc counts.cc exporter.cc format.cc pace.cc shipment.cc
  DEPS aurora::base aurora::log aurora::metrics aurora::people aurora::schema aurora::sqlite aurora::telemetry_otlp Threads::Threads
  PRIVATE_DEPS aurora::base_json aurora::base_types aurora::crypto aurora::erasure aurora::uv)
