aurora_module(provider SOURCES capabilities.cc capability_rules.cc field_paths.cc header_patterns.cc inputs.cc
                               model_entries.cc model_names.cc types.cc
              DEPS aurora::base)
