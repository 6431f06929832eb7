aurora_module(admin_playground SOURCES playground.cc
              DEPS aurora::config aurora::httpd aurora::tls aurora::uv
              PRIVATE_DEPS aurora::http)
