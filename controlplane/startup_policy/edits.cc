#include "controlplane/startup_policy/edits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::startup_policy {
namespace {

using Row = v1::AppliedDocument;

const Row& RowOf(const v1::ApplyResponse& plan, size_t document) {
  return plan.documents(static_cast<int>(document));
}

bool IsPruned(const Row& row) {
  return row.result() == "deleted" || row.result() == "disabled";
}

// The node's name for an entity is the same however the file spells it. All prices of a model are pruned together.
std::string EntityKey(const Row& row) {
  const bool is_price = row.kind() == schema::kPricing;
  return ShortHash(absl::StrCat(row.kind(), " ", is_price ? row.name().substr(0, row.name().rfind('@')) : row.name()));
}

bool HasLeftFile(const Baseline& applied, const Baseline& current, const Row& row) {
  const std::string key = EntityKey(row);
  return applied.entities.contains(key) && !current.entities.contains(key);
}

// The node names a price without a date by the present time, so the file's words identify a price.
std::string DocumentKey(const policyfile::Document& document, const Row& row) {
  if (row.kind() != schema::kPricing) {
    return EntityKey(row);
  }
  const nlohmann::ordered_json from = document.spec.value("effective_from", nlohmann::ordered_json());
  return ShortHash(absl::StrCat(row.kind(), " ", document.name, " ", from.is_string() ? from.get<std::string>() : ""));
}

// Returns the document's own row, and for a team also those of the budgets that it sets.
std::vector<const Row*> RowsOf(const Declared& file, const v1::ApplyResponse& plan, size_t document) {
  const Row& own = RowOf(plan, document);
  std::vector<const Row*> rows = {&own};
  if (own.kind() != schema::kTeam) {
    return rows;
  }

  const std::string scope = "path:" + own.name();
  for (size_t i = file.documents.size(); i < static_cast<size_t>(plan.documents_size()); ++i) {
    const Row& row = RowOf(plan, i);
    if (!IsPruned(row) && (row.name() == scope + "@month" || row.name() == scope + "/*@month")) {
      rows.push_back(&row);
    }
  }
  return rows;
}

bool WasEditedAfter(const Row& row, int64_t unix_ms) {
  const nlohmann::ordered_json entity = ParseOrderedJson(row.before());
  if (!entity.is_object()) {
    return false;
  }

  // Prices and workflows are never updated, but get new versions.
  const auto at = entity.find(entity.contains("updated_at") ? "updated_at" : "created_at");
  if (at == entity.end() || !at->is_string()) {
    return false;
  }
  const absl::StatusOr<protojson::Time> time = protojson::ParseTime(at->get<std::string>());
  return time.ok() && time->seconds * 1000 + time->nanos / 1'000'000 > unix_ms;
}

absl::StatusOr<policyfile::Document> StoredDocument(const Row& row) {
  const nlohmann::ordered_json entity = ParseOrderedJson(row.before());
  std::optional<policyfile::Document> document;
  if (entity.is_object()) {
    document = policyfile::DocumentOf(row.kind(), entity).value_or(std::nullopt);
  }
  if (!document.has_value()) {
    return InvalidArgument(absl::StrCat(row.kind(), " ", row.name(),
                                        " cannot be merged, because the policy is too large or has fields of a newer "
                                        "version; `aurora-ctl apply -f` applies the whole file"));
  }
  return *std::move(document);
}

std::vector<std::string> RedactedKeys(const std::string& provider) {
  return TextsOfCredentials(ParseOrderedJson(provider), "redacted_value");
}

// Returns the provider keys of the document that the stored provider does not have.
std::vector<std::string> UnstoredApiKeys(const policyfile::Document& document, const Row& row) {
  if (row.kind() != schema::kProvider || row.result() != "changed") {
    return {};
  }
  const std::vector<std::string> keys = TextsOfCredentials(document.spec, "api_key");
  const std::vector<std::string> planned = RedactedKeys(row.after());
  const std::vector<std::string> stored = RedactedKeys(row.before());

  std::vector<std::string> unstored;
  for (size_t i = 0; i < std::min(keys.size(), planned.size()); ++i) {
    if (!keys[i].empty() && !stored.empty() && std::ranges::count(stored, planned[i]) == 0) {
      unstored.push_back(keys[i]);
    }
  }
  return unstored;
}

bool MayRevertRotation(const policyfile::Document& document, const Row& row) {
  if (UnstoredApiKeys(document, row).empty()) {
    return !ReplacedSecrets(row).empty();
  }
  const std::vector<std::string> planned = RedactedKeys(row.after());
  const auto is_lost = [&planned](const std::string& stored) { return std::ranges::count(planned, stored) == 0; };
  return std::ranges::any_of(RedactedKeys(row.before()), is_lost);
}

// A credential that has moved, or has another id, looks like a new one although its key is old.
bool RestoresReplacedKey(const FieldHashes& applied, const policyfile::Document& document, const Row& row,
                         const policyfile::Document& merged) {
  const std::vector<std::string> written = TextsOfCredentials(merged.spec, "api_key");
  return std::ranges::any_of(UnstoredApiKeys(document, row), [&](const std::string& key) {
    return HadApiKey(applied, key) && std::ranges::count(written, key) > 0;
  });
}

// Returns nothing for an entity that was deleted and whose document has not changed since.
absl::StatusOr<std::optional<policyfile::Document>> MergeDocument(const FieldHashes& applied,
                                                                  const policyfile::Document& document,
                                                                  const Row& row) {
  if (row.result() == "created") {
    return applied == HashFields(document.spec) ? std::nullopt : std::optional(document);
  }

  policyfile::Document stored = document;
  if (row.result() == "changed") {
    AURORA_ASSIGN_OR_RETURN(stored, StoredDocument(row));
  } else if (row.kind() == schema::kTeam) {  // Its budgets have rows of their own, which may differ.
    stored.spec.erase("budget_usd");
    stored.spec.erase("person_budget_usd");
  } else {
    return document;
  }

  const StoredSecrets secrets = ReplacedSecrets(row).empty() ? StoredSecrets::kOfTheFile : StoredSecrets::kReplaced;
  stored.spec = MergeFields(applied, document.spec, stored.spec, secrets);
  return stored;
}

}  // namespace

Baseline BaselineOf(const Declared& file, const v1::ApplyResponse& plan) {
  Baseline baseline;
  for (size_t i = 0; i < file.documents.size(); ++i) {
    baseline.documents[DocumentKey(file.documents[i], RowOf(plan, i))] = HashFields(file.documents[i].spec);
  }
  for (const Row& row : plan.documents()) {
    if (!IsPruned(row)) {
      baseline.entities.insert(EntityKey(row));
    }
  }
  return baseline;
}

Baseline EmptyBaseline(const v1::ApplyResponse& plan) {
  Baseline baseline;
  for (const Row& row : plan.documents()) {
    if (IsPruned(row)) {
      baseline.entities.insert(EntityKey(row));
    }
  }
  return baseline;
}

Baseline InferBaseline(const Fingerprint& previous, int64_t recorded_ms, const Declared& file,
                       const v1::ApplyResponse& plan) {
  const bool is_same_file = previous.documents == file.fingerprint.documents;
  Baseline baseline = is_same_file ? BaselineOf(file, plan) : EmptyBaseline(plan);
  const auto was_edited = [recorded_ms](const Row* row) { return WasEditedAfter(*row, recorded_ms); };

  for (size_t i = 0; i < file.documents.size(); ++i) {
    const std::string key = DocumentKey(file.documents[i], RowOf(plan, i));
    const bool is_same_document = is_same_file || previous.secrets.contains(file.hashes[i]);
    const bool may_revert_rotation = MayRevertRotation(file.documents[i], RowOf(plan, i));
    if (HasNewSecret(previous, file.fingerprint, file.hashes[i])) {
      // The document as written differs from the resolved one in just its secrets.
      baseline.documents[key] = HashFields(file.written[i]);
    } else if (is_same_document || may_revert_rotation || std::ranges::any_of(RowsOf(file, plan, i), was_edited)) {
      baseline.documents[key] = HashFields(file.documents[i].spec);
    }
  }
  return baseline;
}

Baseline WithRotatedDocuments(Baseline applied, const Declared& file, const v1::ApplyResponse& plan) {
  for (size_t i = 0; i < file.documents.size(); ++i) {
    if (const policyfile::Document& document = file.documents[i]; MayRevertRotation(document, RowOf(plan, i))) {
      applied.documents.try_emplace(DocumentKey(document, RowOf(plan, i)), HashFields(document.spec));
    }
  }
  return applied;
}

Baseline WithStoredDocuments(Baseline applied, const Declared& file, const v1::ApplyResponse& plan) {
  for (size_t i = 0; i < file.documents.size(); ++i) {
    const std::vector<const Row*> rows = RowsOf(file, plan, i);
    if (!std::ranges::all_of(rows, [](const Row* row) { return row->result() == "unchanged"; })) {
      continue;
    }

    applied.documents[DocumentKey(file.documents[i], *rows.front())] = HashFields(file.documents[i].spec);
    for (const Row* row : rows) {
      applied.entities.insert(EntityKey(*row));
    }
  }
  return applied;
}

absl::StatusOr<Edits> EditsSince(const Baseline& applied, const Declared& file, const v1::ApplyResponse& plan) {
  Edits edits;
  for (size_t i = 0; i < file.documents.size(); ++i) {
    // A document that is new in the file describes its whole entity.
    std::optional<policyfile::Document> document = file.documents[i];
    const auto before = applied.documents.find(DocumentKey(file.documents[i], RowOf(plan, i)));
    if (before != applied.documents.end()) {
      AURORA_ASSIGN_OR_RETURN(document, MergeDocument(before->second, file.documents[i], RowOf(plan, i)));
      if (document.has_value() && RestoresReplacedKey(before->second, file.documents[i], RowOf(plan, i), *document)) {
        const std::string text =
            "the edit would bring back a key that was rotated or removed since; put the current key into the file too";
        return InvalidArgument(file.Place({i, text}) + text);
      }
    }

    if (document.has_value()) {
      edits.documents.push_back(*std::move(document));
      edits.origins.push_back(i);
    }
  }
  return edits;
}

absl::Status CheckNotTruncated(const Baseline& applied, const Baseline& current, const Declared& file,
                               const v1::ApplyResponse& plan) {
  int kept = 0;
  int pruned = 0;
  int pruned_keys = 0;
  for (const Row& row : plan.documents()) {
    if (!IsPruned(row)) {
      kept += row.result() == "created" ? 0 : 1;
    } else if (HasLeftFile(applied, current, row)) {
      ++pruned;
      pruned_keys += row.kind() == schema::kAuthKey ? 1 : 0;
    }
  }

  // To remove one entity is an ordinary edit, however small the file is.
  const bool prunes_most = pruned > std::max(kept, 1);
  const bool has_key = std::ranges::contains(file.documents, schema::kAuthKey, &policyfile::Document::kind);
  if (!prunes_most && (has_key || pruned_keys <= 1)) {
    return absl::OkStatus();
  }
  const std::string& path = file.file->path;
  return InvalidArgument(absl::StrCat(path, " may be truncated: it lacks ", pruned, " of its ", pruned + kept,
                                      " entities", prunes_most ? "" : ", including all keys",
                                      "; to prune them, run `aurora-ctl apply -f ", path,
                                      " --owner settings-file --prune`"));
}

absl::Status SpareFromPruning(const Baseline& applied, const Baseline& current, const v1::ApplyResponse& dry_run,
                              Edits& edits) {
  for (const Row& row : dry_run.documents()) {
    if (IsPruned(row) && !HasLeftFile(applied, current, row)) {
      AURORA_ASSIGN_OR_RETURN(policyfile::Document stored, StoredDocument(row));
      edits.documents.push_back(std::move(stored));
    }
  }
  return absl::OkStatus();
}

}  // namespace aurora::startup_policy
