aurora_module(kube_secrets
  SOURCES certificate.cc ensure.cc secrets_api.cc
  DEPS aurora::base aurora::httpclient aurora::json
  PRIVATE_DEPS aurora::config aurora::crypto)
