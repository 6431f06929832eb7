aurora_module(changes_alarm SOURCES affected.cc detector.cc message.cc suspicion.cc window.cc
              DEPS aurora::base aurora::proto
              PRIVATE_DEPS aurora::changes_undo)
