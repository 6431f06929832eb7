aurora_test(quota_test
  SOURCES admission_test.cc calendar_test.cc cut_off_test.cc folding_test.cc frames_test.cc pins_test.cc report_test.cc
          threads_test.cc
  DEPS aurora::limits_ledger)
