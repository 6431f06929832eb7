aurora_test(probes_test SOURCES ops_test.cc sync_gate_test.cc DEPS aurora::server_probes)
