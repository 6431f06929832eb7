// traffic.db: the record of served requests. The data plane writes it, both processes read it. Source:
// aurora.v1.UsageEntry (proto/aurora/v1/admin.proto). Thread: none of its own. Units are in the column names.
// Tables (all DDL is in traffic_db.cc):
//    usage_batch(last_id, first_id, newest_start_us, row_count, data)   data: usage_batch.h
//    usage_row(id, request_id, started_at_us, auth_key_id, ...)    from version 2; no new rows are added
//    discovered_model(provider, model, fetched_at_ms)   counter(name, value)
//    request_audit(id, started_at_us, request_id, event, detail)
//    discovery_error(provider, error)   the lists of models that cannot be read now
//    request_text(id, at_us, bytes, request_id, request, answer, auth_key_id, user_path)   logged prompts; an erased
//        one keeps only its id and time
//    erasure(id, value, finished)   value: aurora.v1.Erasure (shared/erasure/log_eraser.h)
//    unpriced_model(provider, model)   models without a price that keys with a budget use
//    listed_retirement(provider, model, retires_at_s, successor)   the dates in the providers' own lists
//    pending_charge(token, data)   jobs that are claimed and have no usage rows yet; data: aurora.v1.PendingCharge
//    export_cursor, export_revision   only once records were exported (dataplane/telemetry/records/backlog.cc)
//    usage_stamp(day, inserted, updated, deleted_id)   written by triggers: a new random number when a batch of that
//        day is inserted out of order or updated, and the highest deleted id; day -1 has the initial values
// A row of request_audit without a request_id is an event of the data plane: `event` is its severity and type with a
// space between, `detail` its text, `id` the Unix time in microseconds or slightly later. The control plane copies it
// to its own events (controlplane/admin/usage/traffic_events.h).
// A new table may be added without a new version: an older program ignores it, and OpenTrafficForWrite creates it.
// Connections opened here also have the virtual table usage(id, request_id, started_at_us, auth_key_id, ...). It shows
// the rows of both usage tables (usage_table.h).
// A usage id is the Unix time in microseconds at which the request ended, or slightly later if that id is taken. So ids
// ascend in the order of writing, and none is below its started_at_us. The primary key therefore serves as the index
// for times ("id >= since"); the other indexes are in a file of their own (traffic_index_db.h).
// A power cut may lose the last commits (synchronous=NORMAL), but does not damage the file. Errors: as in aurora_db.h.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/status/statusor.h"
#include "shared/sqlite/database.h"

namespace aurora::schema {

// The `model` of a row of unpriced_model whose provider is free until an administrator sets self_hosted.
inline constexpr std::string_view kUndecidedProvider = "*";

inline constexpr int64_t kTrafficVersion = 3;

absl::StatusOr<sqlite::Database> OpenTrafficForWrite(std::string_view path,
                                                     std::string_view vfs = "");
// Never writes and never checkpoints. Accepts kTrafficVersion and the version before it.
absl::StatusOr<sqlite::Database> OpenTrafficForRead(std::string_view path,
                                                    std::string_view vfs = "");
// For the control plane's reader, which may start first after an upgrade. Creates the tables that a file of an earlier
// release lacks. False: the file has no usage yet, and its tables are left to the data plane.
absl::StatusOr<bool> CompleteTrafficTables(sqlite::Database& db);

}  // namespace aurora::schema
