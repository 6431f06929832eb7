aurora_module(bucket_log_archive PCH messages
  SOURCES compactor.cc erasing.cc layout.cc piece.cc prompts.cc reader.cc repricing.cc row_merge.cc uploader.cc
  DEPS aurora::admin_usage aurora::base aurora::bucket_archive aurora::erasure aurora::proto aurora::schema
  PRIVATE_DEPS aurora::config aurora::crypto aurora::sqlite absl::time PkgConfig::ZSTD)
