aurora_test(logins_test SOURCES login_guard_test.cc login_watch_test.cc DEPS aurora::admin_login_throttle)
