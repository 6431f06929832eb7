aurora_module(snapshot_builder
  SOURCES builder.cc convert.cc convert_mcp.cc convert_price.cc discovery.cc discovery_http.cc job_thread.cc jwt_keys.cc
       model_facts.cc placeholders.cc reader.cc regions.cc sign_outs.cc stale_secrets.cc stored_objects.cc
       held_revocations.cc hosting.cc median_prices.cc reprice_selection.cc placeholder_key.cc token_keeper.cc
       context_sizes.cc listed_model.cc
  DEPS aurora::snapshot_cloud_auth aurora::httpclient aurora::base_types aurora::limits_config aurora::config
       aurora::crypto aurora::guardrails_engine aurora::guardrails_config aurora::routing_mcp aurora::objects_registry
       aurora::guardrails_remote_cache
  PRIVATE_DEPS aurora::people aurora::catalog aurora::schema aurora::sqlite aurora::proto aurora::http aurora::uv
       aurora::fields aurora::protojson aurora::openid aurora::json aurora::objects_rows aurora::routing_auth Threads::Threads)
