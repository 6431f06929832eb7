// Plan: a document of an apply as the write that a put of the same entity would make. Each kind's function stands
// beside its put. Internal to controlplane/admin/handlers. Thread: the caller's; edits run on the store thread. Errors:
// InvalidArgument "field: …" (controlplane/policy/kinds/field.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "controlplane/admin/handlers/entities_impl.h"
#include "controlplane/admin/handlers/handlers.h"
#include "controlplane/admin/handlers/policy/apply_set.h"
#include "controlplane/admin/handlers/policy/declared_secret.h"
#include "controlplane/policy/store/store.h"

namespace aurora::admin {

struct DocumentIn {
  const Deps& deps;
  const Caller& caller;
  const std::string& name;
  const std::string& spec;  // JSON
  int64_t now_ms = 0;
  std::string_view owner = {};
  bool enable_own_keys = false;  // a key is enabled if, and only if, the owner has disabled it
  std::shared_ptr<SecretsInUse> secrets_in_use = std::make_shared<SecretsInUse>();
  bool unread_secrets = false;  // of a dry run: a secret may be schema::kUnreadSecret
  std::shared_ptr<DisablesOfApplies> disables = std::make_shared<DisablesOfApplies>();
};

struct Plan {
  std::string kind;
  std::string id;  // the row that the document describes; for a workflow its scope
  store::WriteRequest write;
  std::shared_ptr<PutState> state;  // for kinds that share their calls
  std::string proposed = {};        // the value of its ProposedRow (widening.h)
};

absl::StatusOr<Plan> PlanOf(const DocumentIn& in, std::string_view kind);

// The value in force that a document of this kind and id describes; absent = none.
absl::StatusOr<std::optional<store::Entry>> FindRow(store::Reader& reader, std::string_view kind, std::string_view id);
// An entity as the API shows it, as JSON text.
absl::StatusOr<std::string> ShowRow(std::span<const kinds::Kind> kinds, std::string_view kind, store::Reader& reader,
                                    const store::Entry& entry);

// ---- By kind ----

absl::StatusOr<Plan> PlanKey(const DocumentIn& in);
// Creates or replaces a key as its own calls do, and not as a file does. `secret` receives that of a new key.
absl::StatusOr<Plan> PlanEditedKey(const DocumentIn& in, std::string& secret);
absl::StatusOr<Plan> PlanProvider(const DocumentIn& in);
absl::StatusOr<Plan> PlanModel(const DocumentIn& in);
absl::StatusOr<Plan> PlanAlias(const DocumentIn& in);
absl::StatusOr<Plan> PlanOverride(const DocumentIn& in);
absl::StatusOr<Plan> PlanEntity(const DocumentIn& in, const kinds::Kind& kind);
// The write of an entity whose kind has versions.
store::WriteRequest VersionWrite(const Deps& deps, const Caller& caller, std::shared_ptr<PutState> state,
                                 int64_t now_ms);
// Leaves the scope without a workflow, if this version is still the active one.
store::WriteRequest DeactivateWrite(const Caller& caller, const std::string& scope, const std::string& version);
// Disables a key, which can be undone.
store::WriteRequest DisableKeyWrite(const Caller& caller, const std::string& id);

absl::StatusOr<std::string> ShowKey(const store::Entry& entry);
absl::StatusOr<std::string> ShowProvider(const store::Entry& entry);
absl::StatusOr<std::string> ShowModel(const store::Entry& entry);
absl::StatusOr<std::string> ShowAlias(const store::Entry& entry);
absl::StatusOr<std::string> ShowOverride(const store::Entry& entry);
absl::StatusOr<std::string> ShowEntity(store::Reader& reader, const kinds::Kind& kind, const store::Entry& entry);

}  // namespace aurora::admin
