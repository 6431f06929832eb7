aurora_module(admin_login_throttle PCH messages
  SOURCES login_guard.cc login_watch.cc
  DEPS aurora::admin_handlers aurora::base aurora::metrics
  PRIVATE_DEPS aurora::log)
