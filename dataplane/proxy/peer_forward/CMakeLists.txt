aurora_module(proxy_peer_forward
  SOURCES forward.cc forward_answer.cc forward_detour.cc forward_sessions.cc judge.cc saved_head.cc
  DEPS aurora::http_response_writer aurora::base aurora::http aurora::base_types aurora::http_payload
       aurora::routing_auth aurora::proxy_exchange aurora::http_headers aurora::translate_protocols)
