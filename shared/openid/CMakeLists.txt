aurora_module(openid
  SOURCES flow.cc jwt.cc
  DEPS aurora::base aurora::crypto
  PRIVATE_DEPS aurora::http aurora::json)
