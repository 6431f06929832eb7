aurora_module(routing_auth SOURCES access.cc authenticate.cc client_credential.cc jwt_reader.cc session_token.cc
                      tuned_models.cc
              DEPS aurora::base aurora::crypto aurora::http aurora::base_types aurora::openid aurora::provider)
