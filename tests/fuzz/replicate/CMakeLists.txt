aurora_fuzz(replicate_fuzz SOURCES replicate_fuzz.cc DEPS aurora::sync_codec aurora::policy_replication aurora::proto
            CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus)
