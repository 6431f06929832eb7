aurora_test(sqlite_test SOURCES database_test.cc mapping_guard_test.cc row_source_test.cc scrubber_test.cc
            DEPS aurora::sqlite SQLite3::SQLite3)
