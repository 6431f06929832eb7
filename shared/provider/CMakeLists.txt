aurora_module(provider SOURCES capabilities.cc capability_rules.cc types.cc DEPS aurora::base)
