aurora_test(store_test
  SOURCES check_test.cc store_bulk_test.cc store_test.cc store_faults_test.cc power_cut_test.cc row_codec_test.cc
       feed_test.cc ${PROJECT_SOURCE_DIR}/tests/support/faulty_vfs.cc
  DEPS aurora::policy_store SQLite3::SQLite3 Threads::Threads COST 120)
