aurora_module(changes_watch PCH messages
  SOURCES failure_watch.cc reverter.cc
  DEPS aurora::changes_alarm aurora::changes_copies aurora::changes_undo aurora::service)
