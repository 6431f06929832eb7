aurora_test(services_test PCH messages SOURCES threads_test.cc DEPS aurora::admin_services)
