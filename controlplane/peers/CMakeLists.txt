aurora_module(peers PCH messages
  SOURCES dispatcher.cc
  DEPS aurora::base aurora::proto aurora::protojson)
