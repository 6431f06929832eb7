aurora_module(server_upstream SOURCES connection.cc dns_cache.cc liveness.cc peer_warmth.cc pool.cc prober.cc
  DEPS aurora::base aurora::config aurora::http aurora::httpclient aurora::server_loop aurora::base_types
       aurora::tls aurora::uv)
