aurora_module(limits_ledger
  SOURCES admission.cc book.cc books.cc calendar.cc folding.cc frames.cc holds.cc keeper.cc members.cc report.cc
       reconcile.cc round_trips.cc shares.cc totals.cc tunnels.cc
  DEPS aurora::base aurora::time_zone absl::flat_hash_set absl::hash absl::inlined_vector absl::status absl::statusor)
