aurora_module(server_loop
  SOURCES detours.cc failover.cc failover_metrics.cc former_peers.cc large_blocks.cc metrics.cc shared_answers.cc
          spill_file.cc turns.cc wire.cc work_memory.cc
  DEPS aurora::base aurora::cache aurora::config aurora::proxy_exchange aurora::proxy_peer_forward
       aurora::routing_health aurora::log aurora::metrics aurora::base_types aurora::server_probes aurora::rolepage
       aurora::tls aurora::uv)
