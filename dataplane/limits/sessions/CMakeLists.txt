aurora_module(limits_sessions SOURCES table.cc DEPS aurora::base aurora::base_types)
