aurora_module(limits_remote SOURCES client.cc prefetch.cc server.cc DEPS aurora::base aurora::limits_ledger)
