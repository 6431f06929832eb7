aurora_module(admin_oidc PCH messages
  SOURCES issuer.cc roles.cc
  DEPS aurora::admin_handlers aurora::base aurora::config aurora::idprovider aurora::openid
  PRIVATE_DEPS aurora::policy_rbac aurora::crypto aurora::httpclient)
