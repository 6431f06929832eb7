# Without gRPC (TSan, fuzzing) only the protocol over HTTP is there.
if(AURORA_GRPC_FREE)
  set(grpc_sources grpc_none.cc)
  set(grpc_deps)
else()
  set(grpc_sources grpc_sender.cc)
  set(grpc_deps gRPC::grpc++)
endif()
aurora_module(telemetry_otlp
              SOURCES counts.cc delivery.cc encode.cc exporter.cc http_response.cc http_sender.cc ${grpc_sources}
              DEPS aurora::base aurora::metrics aurora::telemetry_tracing aurora::uv Threads::Threads
              PRIVATE_DEPS absl::strings absl::time aurora::json
                           aurora::http aurora::httpclient aurora::log aurora::otlp_proto ${grpc_deps})
