aurora_module(key_pair SOURCES checked_pair.cc DEPS aurora::base absl::synchronization PRIVATE_DEPS aurora::config aurora::tls)
