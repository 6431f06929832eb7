# It is separate so that a simulator can replace it.
aurora_module(rolepage_file SOURCES mapped_page.cc DEPS aurora::base)
aurora_module(rolepage SOURCES control_page.cc control_writer.cc data_page.cc lock_file.cc serving_mark.cc
  DEPS aurora::base aurora::readiness aurora::rolepage_file)
