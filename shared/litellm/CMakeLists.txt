aurora_module(litellm PCH messages
              SOURCES advice.cc aliases.cc deployments.cc earlier.cc end_users.cc endpoints.cc guardrails.cc import.cc
                      keys.cc limits.cc manifest.cc mcp_servers.cc metadata.cc
                      prices/price_list.cc prices/rates.cc prices/update.cc
                      prices/conditions.cc prices/plausibility.cc pricing.cc parameters.cc providers.cc proxy_state.cc
                      served.cc services.cc settings.cc source.cc summary.cc teams.cc variables.cc wildcards.cc
              DEPS aurora::policyfile
              PRIVATE_DEPS aurora::catalog aurora::crypto aurora::http aurora::json aurora::protojson aurora::provider)
