aurora_module(routing_reach_driver SOURCES codec.cc inventory.cc metrics.cc
  DEPS aurora::config aurora::metrics aurora::proto aurora::routing_reach)
