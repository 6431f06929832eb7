aurora_module(erasure
  SOURCES log_eraser.cc rows.cc selection.cc
  DEPS aurora::base aurora::schema aurora::sqlite
  PRIVATE_DEPS aurora::crypto aurora::proto)
