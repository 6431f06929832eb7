#include "controlplane/admin/handlers/plans/rehearsal.h"

#include <memory>
#include <utility>

#include "controlplane/admin/handlers/policy/plan.h"
#include "shared/base/status.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {

Rehearsal::Rehearsal(Deps deps) : deps_(std::move(deps)) {
  deps_.rehearsal = this;
  deps_.enforcement.here = nullptr;
  deps_.enforcement.report = [](const Enforcement::Written&, Duration, const auto& done) { done(v1::Propagation()); };
}

void Rehearsal::Transact(Work work, store::Store::DoneCallback done) {
  const auto read_before = [this, first = rows_.size()](store::Reader& reader) {
    return ReadVersions(reader, first, &RehearsedRow::before);
  };
  deps_.store->Transact([this, work = std::move(work)](const store::Transaction& tx) { return RunAndNote(work, tx); },
                        [this, read_before, done = std::move(done)](const absl::Status& status) {
                          absl::IsCancelled(status) ? deps_.store->Read(read_before, done) : done(status);
                        });
}

// It always returns an error, so that the store rolls back. Cancelled means success.
absl::Status Rehearsal::RunAndNote(const Work& work, const store::Transaction& tx) {
  const size_t first = rows_.size();
  AURORA_ASSIGN_OR_RETURN(schema::Position read, tx.reader.Head());
  if (absl::Status status = work(tx); !status.ok() && !absl::IsCancelled(status)) {  // A dry run cancels itself.
    return status;
  }
  for (bool more = true; more;) {
    AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> written, tx.reader.Changes(read.seq, store::kListMax));
    for (const store::Entry& entry : written) {
      read.seq = entry.seq;
      if (schema::IsInFiles(schema::InfoOfKind(entry.kind)) || entry.kind == schema::kWorkflowScope) {
        rows_.push_back({entry.kind, entry.id});
      }
    }
    more = written.size() == store::kListMax;
  }
  AURORA_RETURN_IF_ERROR(ReadVersions(tx.reader, first, &RehearsedRow::after));
  return absl::CancelledError("a plan writes nothing");
}

absl::Status Rehearsal::ReadVersions(store::Reader& reader, size_t first_row,
                                     RehearsedRow::Version RehearsedRow::* version) {
  for (RehearsedRow& row : std::span(rows_).subspan(first_row)) {
    if (const absl::StatusOr<store::Entry> entry = reader.Get(row.kind, row.id); entry.ok()) {
      (row.*version).value = entry->resolved;
    }
    // A scope is shown as its active workflow.
    const std::string_view kind = row.kind == schema::kWorkflowScope ? schema::kWorkflow : row.kind;
    AURORA_ASSIGN_OR_RETURN(const std::optional<store::Entry> live, FindRow(reader, kind, row.id));
    if (live.has_value()) {
      AURORA_ASSIGN_OR_RETURN((row.*version).shown, ShowRow(deps_.entity_kinds, kind, reader, *live));
    }
  }
  return absl::OkStatus();
}

void SubmitWrite(const Deps& deps, store::WriteRequest request, store::Store::WriteCallback done) {
  if (deps.rehearsal == nullptr) {
    deps.store->Submit(std::move(request), std::move(done));
    return;
  }
  const auto result = std::make_shared<absl::StatusOr<store::WriteResult>>();
  deps.rehearsal->Transact(
      [result, request = std::move(request)](const store::Transaction& tx) {
        *result = tx.write(request);
        return result->status();
      },
      [result, done = std::move(done)](const absl::Status& status) { status.ok() ? done(*result) : done(status); });
}

void TransactWrites(const Deps& deps, Rehearsal::Work work, store::Store::DoneCallback done) {
  if (deps.rehearsal == nullptr) {
    deps.store->Transact(std::move(work), std::move(done));
  } else {
    deps.rehearsal->Transact(std::move(work), std::move(done));
  }
}

}  // namespace aurora::admin
