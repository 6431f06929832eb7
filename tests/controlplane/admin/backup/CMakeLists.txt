aurora_test(admin_backup_test PCH messages SOURCES round_trip_test.cc DEPS aurora::admin_backup aurora::schema)
