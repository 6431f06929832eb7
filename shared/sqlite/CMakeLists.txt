aurora_module(sqlite SOURCES backup.cc sync.cc database.cc file_identity.cc mapping_guard.cc row_source.cc status.cc
                     scrubber.cc
              DEPS aurora::base PRIVATE_DEPS SQLite3::SQLite3)
