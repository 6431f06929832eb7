aurora_module(webhooks_sender PCH messages
  SOURCES codec.cc endpoint.cc sender.cc
  DEPS aurora::admin_handlers aurora::httpclient aurora::proto aurora::uv aurora::webhooks_queue
  PRIVATE_DEPS aurora::crypto aurora::http aurora::log)
