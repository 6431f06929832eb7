aurora_test(export_test SOURCES backlog_test.cc shipment_test.cc DEPS aurora::base_json aurora::erasure aurora::proto
            aurora::telemetry_records)
