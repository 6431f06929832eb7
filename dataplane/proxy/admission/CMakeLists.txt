aurora_module(proxy_admission SOURCES admission.cc admit.cc model_budgets.cc other_models.cc person.cc prices.cc reservation.cc
  client_providers.cc end_users.cc account_models.cc model_places.cc litellm_routes.cc malformed.cc session.cc tags.cc targets.cc
  trial.cc
  DEPS aurora::base aurora::base_memory aurora::base_types aurora::crypto aurora::filter aurora::http_payload aurora::http_routes
       aurora::limits_admission aurora::base_scan aurora::routing_auth aurora::routing_router aurora::base_json
       aurora::http_headers)
