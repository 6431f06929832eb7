aurora_module(signin SOURCES messages.cc person.cc record.cc tokens.cc DEPS aurora::base aurora::crypto)
