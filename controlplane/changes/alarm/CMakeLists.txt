aurora_module(changes_alarm
  SOURCES affected.cc detector.cc earlier_failures.cc explanation.cc message.cc risks.cc suspicion.cc window.cc
  DEPS aurora::base aurora::json aurora::proto
  PRIVATE_DEPS aurora::changes_undo aurora::fields)
