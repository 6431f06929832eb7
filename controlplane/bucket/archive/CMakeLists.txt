aurora_module(bucket_archive PCH messages
  SOURCES claim.cc head.cc keeper.cc keeper_finish.cc keeper_start.cc records.cc series.cc silence.cc vault.cc writer.cc
  DEPS aurora::base aurora::crypto aurora::proto PRIVATE_DEPS aurora::policy_store aurora::schema)
