// Finds what has changed in the settings file since a node last applied it, and makes the documents that store only
// that. Source: docs/reference/one-file.md#when-a-node-applies-it. Thread: pure. Errors: InvalidArgument if a dry run
// does not show a stored entity in a form that this version can write back, or if an edit would restore a replaced key.
// Always: an entity or a field that has not changed in
// the file stays as it is stored, or stays deleted.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "controlplane/startup_policy/declared.h"
#include "controlplane/startup_policy/field_merge.h"

namespace aurora::startup_policy {

// The file as it was last applied, in hashes.
struct Baseline {
  std::map<std::string, FieldHashes> documents;
  std::set<std::string> entities;  // those that the documents describe, which include the budgets of teams
  bool operator==(const Baseline&) const = default;
};

// In all functions, `plan` is the response to a dry run of the whole file.

Baseline BaselineOf(const Declared& file, const v1::ApplyResponse& plan);

// Returns the baseline against which the whole file counts as changed.
Baseline EmptyBaseline(const v1::ApplyResponse& plan);

// Version 0.5.0 recorded only a fingerprint, at `recorded_ms`. Where that does not tell whether a document has changed,
// it counts as changed, unless its entity was edited later or has another secret.
Baseline InferBaseline(const Fingerprint& previous, int64_t recorded_ms, const Declared& file,
                       const v1::ApplyResponse& plan);

// Counts a new document as applied if its entity exists with another secret. The file of another node may have created
// it, and the secret may have been rotated since.
Baseline WithRotatedDocuments(Baseline applied, const Declared& file, const v1::ApplyResponse& plan);

// Counts the documents that equal their entities as applied, so that an edit which `aurora-ctl apply` or another node
// has stored is not applied again over later ones.
Baseline WithStoredDocuments(Baseline applied, const Declared& file, const v1::ApplyResponse& plan);

// The documents of a call that prunes. So they include the unchanged entities, in their stored form.
struct Edits {
  std::vector<policyfile::Document> documents;
  std::vector<size_t> origins;  // for each of the first documents, its index in the file
};

absl::StatusOr<Edits> EditsSince(const Baseline& applied, const Declared& file, const v1::ApplyResponse& plan);

// Rejects a file that has lost most of its entities, or all of its keys. What is left of it may be cut off too.
absl::Status CheckNotTruncated(const Baseline& applied, const Baseline& current, const Declared& file,
                               const v1::ApplyResponse& plan);

// Adds the entities that `dry_run` of these edits would prune although they have not left this file. The file of
// another node may have created them.
absl::Status SpareFromPruning(const Baseline& applied, const Baseline& current, const v1::ApplyResponse& dry_run,
                              Edits& edits);

}  // namespace aurora::startup_policy
