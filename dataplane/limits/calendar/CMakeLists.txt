aurora_module(limits_calendar SOURCES ledger_time.cc shared_clock.cc DEPS aurora::limits_ledger)
