aurora_module(client_settings SOURCES edit.cc jsonc.cc toml.cc
              DEPS aurora::base PRIVATE_DEPS aurora::json)
