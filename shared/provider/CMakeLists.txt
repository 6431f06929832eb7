aurora_module(provider SOURCES capabilities.cc capability_rules.cc header_patterns.cc model_entries.cc model_names.cc types.cc
              DEPS aurora::base)
