aurora_module(routing_pacing
  SOURCES driver.cc metrics.cc pool_resolver.cc report_codec.cc
  DEPS aurora::routing_capacity aurora::metrics aurora::uv Threads::Threads
  PRIVATE_DEPS aurora::log aurora::proto)
