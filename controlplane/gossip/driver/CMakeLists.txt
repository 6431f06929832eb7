# Must not link gRPC, so that it can be tested under TSan.
aurora_module(gossip_driver
  SOURCES address.cc config.cc engine.cc gossip.cc io.cc outlet.cc seeds.cc stats.cc streams.cc tell.cc throttle.cc
  DEPS aurora::base aurora::config aurora::crypto aurora::gossip_wire aurora::gossip_swim aurora::uv
  PRIVATE_DEPS aurora::log)
