aurora_test(otlp_test SOURCES exporter_test.cc http_sender_test.cc
            DEPS aurora::http aurora::telemetry_otlp aurora::otlp_proto Threads::Threads)
