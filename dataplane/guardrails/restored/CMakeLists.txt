aurora_module(guardrails_restored SOURCES fingerprint.cc table.cc DEPS aurora::base aurora::crypto)
