aurora_module(config SOURCES config.cc convert.cc environment.cc hostport.cc provider_load.cc provider_variables.cc
              reference.cc registry.cc risks.cc stored/cluster_dir.cc stored/write_file.cc
              tls_files.cc toml_file.cc user_state.cc validate.cc value.cc
              drain.cc exposure.cc secret_file.cc encoding/text_file.cc openid/jwt_settings.cc
              openid/network.cc openid/sign_in_settings.cc openid/oidc.cc openid/trusted_proxies.cc
              telemetry/settings.cc
              file/doubts.cc file/settings_file.cc file/short_form.cc file/unknown_key.cc file/yaml_file.cc
              DEPS aurora::yaml aurora::base aurora::crypto aurora::provider
              PRIVATE_DEPS aurora::aws aurora::http aurora::tls)
