aurora_module(base SOURCES crc32.cc utf8.cc
  DEPS absl::status absl::statusor absl::strings absl::flat_hash_map absl::flat_hash_set absl::hash
  PRIVATE_DEPS simdjson::simdjson ZLIB::ZLIB)
