aurora_module(key_pair SOURCES chain_check.cc checked_pair.cc DEPS aurora::base absl::synchronization
  PRIVATE_DEPS aurora::config aurora::tls OpenSSL::SSL OpenSSL::Crypto)
