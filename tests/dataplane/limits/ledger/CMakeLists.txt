aurora_test(quota_test
  SOURCES admission_test.cc calendar_test.cc cut_off_test.cc frames_test.cc pins_test.cc report_test.cc
       rest_test.cc round_trips_test.cc threads_test.cc tunnels_test.cc
  DEPS aurora::limits_ledger)
# Apart from quota_test, which also runs under TSan: these simulations have one thread and would take a minute there.
aurora_test(quota_folding_test SOURCES folding_test.cc DEPS aurora::limits_ledger)
aurora_test(quota_holds_test SOURCES holds_test.cc DEPS aurora::limits_ledger)
aurora_test(quota_reconcile_test SOURCES reconcile_test.cc DEPS aurora::limits_ledger)
