// Overwrites: finds the changes that have lost against a write on another node at the same time.
// Source: docs/reference/admin-api.md#concurrent-writes. Thread: the store's, while the reader is valid.
// Bounds: the first store::kListMax rows with concurrent values.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "aurora/v1/changes.pb.h"
#include "controlplane/admin/handlers/access/caller.h"
#include "controlplane/policy/store/reader.h"

namespace aurora::admin {

class Overwrites {
 public:
  static absl::StatusOr<Overwrites> Read(store::Reader& reader);

  // False if only changes of prices can have lost.
  bool has_contested_rows() const { return !contested_.empty(); }
  // Returns whole sentences about the rows of the change that the caller may see; "" if none has lost.
  std::string Describe(const Caller& caller, const v1::ChangeRecord& change) const;

 private:
  explicit Overwrites(store::Reader& reader) : reader_(&reader) {}

  store::Reader* reader_;
  std::map<std::pair<std::string, std::string>, store::Entry> contested_;  // by kind and id
};

}  // namespace aurora::admin
