aurora_module(guardrails_regex SOURCES beginnings.cc needed.cc parts.cc prefilter.cc rewrite.cc
              DEPS aurora::base_scan PkgConfig::RE2)
