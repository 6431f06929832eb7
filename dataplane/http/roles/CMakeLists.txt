aurora_module(http_roles SOURCES citations.cc member.cc outline.cc table.cc ties.cc
  DEPS aurora::base_json aurora::base_scan aurora::http)
