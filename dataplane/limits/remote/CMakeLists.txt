aurora_module(limits_remote SOURCES client.cc server.cc DEPS aurora::base aurora::limits_ledger)
