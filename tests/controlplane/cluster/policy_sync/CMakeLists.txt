aurora_test(sync_codec_test SOURCES replicate_codec_test.cc DEPS aurora::sync_codec aurora::proto)
aurora_test(sync_parts_test PCH messages
            SOURCES held_rows_test.cc lag_watch_test.cc mark_keeper_test.cc propagation_test.cc questions_test.cc
                    revocation_watch_test.cc stall_watch_test.cc verify_test.cc
            DEPS aurora::sync_parts aurora::policy_replication aurora::schema SQLite3::SQLite3 Threads::Threads)
if(NOT AURORA_GRPC_FREE)
  aurora_test(sync_replicate_test PCH messages SOURCES replicate_links_test.cc replicate_flow_test.cc
              DEPS aurora::cluster_policy_sync aurora::sync_grpc aurora::uv OpenSSL::Crypto Threads::Threads
              LABELS integration COST 110)
endif()
