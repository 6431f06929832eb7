// Rehearsal: takes the writes of one admin call, makes them in a transaction, notes the rows and rolls them back.
// Thread: the store's. Errors: those of the writes. Always: nothing is stored, audited or replicated.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/admin/handlers/deps.h"

namespace aurora::admin {

struct RehearsedRow {
  struct Version {
    std::optional<std::string> value;  // the resolved value
    std::string shown;                 // as the API shows it; "": there is none
  };
  std::string kind;
  std::string id;
  Version before = {};
  Version after = {};
};

class Rehearsal {
 public:
  using Work = std::function<absl::Status(const store::Transaction&)>;

  explicit Rehearsal(Deps deps);
  Rehearsal(const Rehearsal&) = delete;
  Rehearsal& operator=(const Rehearsal&) = delete;

  // As Store::Transact.
  void Transact(Work work, store::Store::DoneCallback done);

  // Handlers that get these only rehearse their writes.
  const Deps& deps() const { return deps_; }
  const std::vector<RehearsedRow>& rows() const { return rows_; }

 private:
  absl::Status RunAndNote(const Work& work, const store::Transaction& tx);
  absl::Status ReadVersions(store::Reader& reader, size_t first_row, RehearsedRow::Version RehearsedRow::* version);

  Deps deps_;
  std::vector<RehearsedRow> rows_;
};

// Handlers write policy only through these two, so that every write can be rehearsed.
void SubmitWrite(const Deps& deps, store::WriteRequest request, store::Store::WriteCallback done);
void TransactWrites(const Deps& deps, Rehearsal::Work work, store::Store::DoneCallback done);

}  // namespace aurora::admin
