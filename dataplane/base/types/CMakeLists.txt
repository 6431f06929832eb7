aurora_module(base_types SOURCES charge.cc person.cc DEPS aurora::aws aurora::base aurora::crypto aurora::provider)
