aurora_module(admin_rest PCH messages
  SOURCES apply.cc audit.cc backups.cc call.cc dashboard.cc dependents.cc entities.cc entity_walk.cc export.cc face.cc
       gossip_keys.cc import.cc limits.cc logs.cc openapi.cc openid.cc routes.cc session.cc sign_in.cc sync.cc
       edits.cc settings_file.cc tokens.cc changes.cc objects.cc people.cc plan.cc reverse_proxy.cc write_options.cc
       overview.cc
  DEPS aurora::admin_handlers aurora::dashboard aurora::httpd aurora::admin_login_throttle aurora::admin_oidc
       aurora::admin_playground aurora::admin_usage aurora::uv
  PRIVATE_DEPS aurora::policy_rbac aurora::litellm aurora::openid aurora::log aurora::policyfile aurora::protojson
       aurora::tls aurora::json)
