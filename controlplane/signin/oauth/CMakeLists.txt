aurora_module(signin_oauth
  SOURCES authorization.cc clients.cc flows.cc form.cc grant.cc identity_provider.cc pages.cc peers.cc relay.cc server.cc
          portal.cc sessions.cc token_endpoint.cc trial.cc
  DEPS aurora::base aurora::openid aurora::signin
  PRIVATE_DEPS aurora::crypto aurora::http aurora::json)
