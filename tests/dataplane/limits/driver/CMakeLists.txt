aurora_test(limits_driver_test SOURCES budget_watch_test.cc claims_codec_test.cc frame_pacer_test.cc
  hint_codec_test.cc ledger_time_test.cc totals_file_test.cc
  DEPS aurora::limits_driver)
