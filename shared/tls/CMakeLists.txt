aurora_module(tls
  SOURCES context.cc pinning.cc session.cc transport.cc
  DEPS aurora::base PRIVATE_DEPS OpenSSL::SSL OpenSSL::Crypto)
