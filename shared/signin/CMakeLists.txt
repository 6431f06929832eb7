aurora_module(signin SOURCES messages.cc person.cc record.cc sign_out.cc tokens.cc DEPS aurora::base aurora::crypto)
