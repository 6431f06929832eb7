aurora_module(limits_admission SOURCES charges.cc words.cc DEPS aurora::base aurora::base_types aurora::limits_ledger
  aurora::limits_remote)
