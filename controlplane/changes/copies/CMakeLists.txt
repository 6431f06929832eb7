aurora_module(changes_copies PCH messages
  SOURCES keeper.cc
  DEPS aurora::changes_history aurora::crypto aurora::service)
