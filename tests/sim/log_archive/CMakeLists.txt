aurora_test(log_archive_sim_test PCH messages
  SOURCES archive_test.cc erasure_test.cc sim_test.cc
  DEPS aurora::bucket_log_archive aurora::sqlite)
