aurora_module(limits_remote SOURCES client.cc handover.cc headroom.cc restoration.cc server.cc share.cc totals_sync.cc
  DEPS aurora::base aurora::limits_ledger)
