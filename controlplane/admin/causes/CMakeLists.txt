aurora_module(admin_causes PCH messages
  SOURCES cache_misses.cc conversations.cc cost_change.cc rates.cc spikes.cc
  DEPS aurora::admin_sums aurora::base aurora::proto)
