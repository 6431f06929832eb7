aurora_module(guardrails_regex SOURCES needed.cc parts.cc prefilter.cc rewrite.cc DEPS PkgConfig::RE2)
