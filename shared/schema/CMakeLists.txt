aurora_module(schema
  SOURCES audit_copies_db.cc aurora_db.cc election_db.cc migrate.cc sum.cc sums_db.cc totals_db.cc traffic_db.cc
          traffic_index_db.cc usage_attempts.cc usage_batch.cc usage_runs.cc usage_table.cc
  DEPS aurora::base aurora::sqlite)
