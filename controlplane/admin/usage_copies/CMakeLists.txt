aurora_module(admin_usage_copies PCH messages
  SOURCES chunks.cc erasure_counts.cc erasure_keeper.cc index_keeper.cc keeper.cc
  DEPS aurora::admin_usage aurora::erasure aurora::service)
