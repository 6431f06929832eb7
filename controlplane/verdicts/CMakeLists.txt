aurora_module(verdicts PCH messages
  SOURCES actions.cc attention.cc key_names.cc limits.cc members.cc outages.cc providers.cc status.cc verdict.cc
  DEPS aurora::base aurora::faults aurora::proto
  PRIVATE_DEPS aurora::time_zone absl::str_format)
