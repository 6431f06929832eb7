aurora_module(admin_usage_copies PCH messages
  SOURCES chunks.cc index_keeper.cc keeper.cc
  DEPS aurora::admin_usage aurora::service)
