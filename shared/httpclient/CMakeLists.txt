aurora_module(httpclient SOURCES connection.cc proxy_rules.cc send_to.cc
              DEPS aurora::base aurora::config aurora::crypto aurora::http aurora::tls aurora::uv)
