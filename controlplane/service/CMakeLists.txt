aurora_module(service PCH messages
  SOURCES fetcher.cc
  DEPS aurora::config aurora::log aurora::peers aurora::policy_store)
