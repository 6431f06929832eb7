aurora_module(server_downstream
  SOURCES admin_forward.cc client_connection.cc client_drain.cc client_failover.cc key_watch.cc listener.cc
       provider_watch.cc running_report.cc side_call.cc side_calls.cc worker.cc
  DEPS aurora::base aurora::config aurora::crypto aurora::proxy_exchange aurora::proxy_peer_forward
       aurora::guardrails_engine aurora::http_headers aurora::http aurora::httpd aurora::http_payload aurora::log
       aurora::server_loop aurora::metrics aurora::base_types aurora::translate_response_store aurora::rolepage
       aurora::tls aurora::server_upstream aurora::uv aurora::translate_protocols aurora::objects_driver)
