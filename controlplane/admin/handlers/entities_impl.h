// Building blocks of the calls that several kinds share: entities as JSON, looked up by kind. Internal to
// controlplane/admin/handlers. Source: docs/internals/adding-a-kind.md. Thread and errors: handlers.h.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/resolve.h"

namespace aurora::admin {

using Entity = std::unique_ptr<google::protobuf::Message>;

// InvalidArgument lists the existing kinds.
absl::StatusOr<const kinds::Kind*> SharedKind(std::span<const kinds::Kind> kinds, std::string_view name);
// The entity of a request: parsed, named, completed and valid.
absl::StatusOr<Entity> ReadEntity(const Caller& caller, const kinds::Kind& kind, std::string_view name,
                                  std::string_view json, int64_t now_s);
absl::StatusOr<Entity> DecodeEntity(const kinds::Kind& kind, std::string_view bytes);
std::string EntityJson(const google::protobuf::Message& entity);
// The spec of a row as JSON, without hashes and secrets; "" if this version cannot read it.
std::string ValueJson(const std::string& kind, const std::string& spec);

// Sets, copies or clears the time field of this name. Does nothing if the message has no such field.
void SetTime(const char* field, int64_t unix_ms, google::protobuf::Message* entity);
void CopyTime(const char* field, const google::protobuf::Message& from, google::protobuf::Message* to);
void ClearField(const char* field, google::protobuf::Message* entity);

// Gives an entity that is put its times: it keeps created_at of `old`, which is null for a new one. Returns false if
// only the times would differ, in which case nothing is to be written.
bool StampIfChanged(const google::protobuf::Message* old, int64_t now_ms, google::protobuf::Message* entity);

// The result of a put, kept for its answer and shared with the store's thread.
struct PutState {
  const kinds::Kind* kind = nullptr;
  Entity entity;
  std::optional<store::Entry> same;  // an entry with another id that already holds this value
  std::vector<std::string> warnings;
  bool disables_key = false;    // the document of a key says `enabled: false`
  bool unread_secrets = false;  // as in DocumentIn
};

// ---- kVersions (handlers_workflows.cc) ----

void PutVersion(const Deps& deps, const Caller& caller, const v1::PutEntityRequest& r,
                std::shared_ptr<PutState> state, Reply<v1::PutEntityResponse> reply);
void DeactivateVersion(const Deps& deps, const Caller& caller, const v1::DeactivateEntityRequest& r,
                       Reply<v1::DeactivateEntityResponse> reply);
void DeleteVersion(const Deps& deps, const Caller& caller, const v1::DeleteEntityRequest& r,
                   Reply<v1::DeleteEntityResponse> reply);
// Finds a version by its id, or the active version by its scope.
absl::StatusOr<store::Entry> FindVersion(store::Reader& reader, std::string_view name);
// The version as JSON, with the fields that only answers have: id, scope, active.
absl::StatusOr<std::string> VersionJson(store::Reader& reader, const store::Entry& entry);

}  // namespace aurora::admin
