if(AURORA_GRPC_FREE)
  return()
endif()
aurora_module(bucket_driver PCH messages
  SOURCES backups.cc key_check.cc log_queries.cc log_writer.cc loop_waiter.cc metrics.cc object_cache.cc own_cluster.cc
          revocation_waits.cc service.cc setup.cc
  DEPS aurora::admin_handlers aurora::admin_usage aurora::bucket_log_archive aurora::bucket_sources aurora::metrics
       aurora::s3 aurora::uv
  PRIVATE_DEPS aurora::cluster_installation aurora::log aurora::waiting_room absl::time Threads::Threads)
