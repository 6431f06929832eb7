aurora_module(people
  SOURCES directory.cc directory_reader.cc owner.cc
  DEPS aurora::base aurora::config aurora::proto aurora::schema aurora::signin aurora::sqlite)
