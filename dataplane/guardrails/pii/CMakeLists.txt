aurora_module(guardrails_pii SOURCES net.cc numbers.cc pii.cc DEPS aurora::base_scan PRIVATE_DEPS absl::strings)
