#include "controlplane/admin/handlers/access/personal_keys.h"

#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/kinds/personal_keys.h"
#include "shared/schema/kinds.h"
#include "shared/signin/person.h"

namespace aurora::admin {
namespace {

template <class Spec>
absl::StatusOr<Spec> StoredOrEmpty(store::Reader& reader, std::string_view kind, const std::string& id) {
  const absl::StatusOr<store::Entry> row = reader.Get(kind, id);
  if (absl::IsNotFound(row.status())) {
    return Spec();
  }
  AURORA_RETURN_IF_ERROR(row.status());
  return DecodeStored<Spec>(row->resolved.value_or(""));
}

absl::Status CheckPersonalKey(const v1::RecordPersonalKeyRequest& request) {
  if (request.person().empty() || request.key().id() == 0) {
    return kinds::Bad(request.person().empty() ? "person" : "key.id", "is required");
  }
  AURORA_RETURN_IF_ERROR(kinds::CheckText("person", request.person(), signin::kPersonBytesMax));
  AURORA_RETURN_IF_ERROR(kinds::CheckText("key.name", request.key().name(), 200));
  return kinds::CheckText("key.hint", request.key().hint(), 8);
}

}  // namespace

absl::StatusOr<signin::SignOut> LoadSignOut(store::Reader& reader, const std::string& person) {
  AURORA_ASSIGN_OR_RETURN(const auto spec, StoredOrEmpty<v1::SignOutSpec>(reader, schema::kSignOut, person));
  signin::SignOut sign_out{spec.signed_out_unix_ms(), {}};
  for (const v1::EndedSession& session : spec.ended()) {
    sign_out.ended.push_back(session.id());
  }
  return sign_out;
}

absl::StatusOr<v1::PersonalKeysSpec> LoadPersonalKeys(store::Reader& reader, const std::string& person, int64_t now_s) {
  AURORA_ASSIGN_OR_RETURN(const signin::SignOut sign_out, LoadSignOut(reader, person));
  AURORA_ASSIGN_OR_RETURN(const auto all, StoredOrEmpty<v1::PersonalKeysSpec>(reader, schema::kPersonalKeys, person));
  v1::PersonalKeysSpec valid;
  for (const v1::PersonalKey& key : all.keys()) {
    if (now_s < key.expires_unix_s() && !sign_out.Ends({0, key.id(), key.since_ms()})) {
      *valid.add_keys() = key;
    }
  }
  return valid;
}

void AccessCalls::Handle(const Caller& c, const v1::RecordPersonalKeyRequest& r,
                         Reply<v1::RecordPersonalKeyResponse> reply) {
  if (const absl::Status status = CheckPersonalKey(r); !status.ok()) {
    reply(status);
    return;
  }

  store::Edit edit = [r, now_s = deps_.unix_ms() / 1000](
                         const store::EditContext& ctx) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(v1::PersonalKeysSpec spec, LoadPersonalKeys(ctx.reader, r.person(), now_s));
    if (spec.keys_size() >= kinds::kPersonalKeysMax) {
      return InvalidArgument("A person may have " + std::to_string(kinds::kPersonalKeysMax) +
                             " personal keys. Revoke one first.");
    }
    *spec.add_keys() = r.key();
    replication::Write write;
    write.spec = spec.SerializeAsString();
    return write;
  };

  // The page reads the list next, perhaps from another node.
  v1::WriteOptions options;
  options.set_timeout_ms(1000);
  store::WriteRequest request{std::string(schema::kPersonalKeys), r.person(), std::move(edit), AuditOf(c, "create")};
  ReplyToWrite<v1::RecordPersonalKeyResponse>(
      deps_, c, std::move(request), options, v1::WAIT_FOR_ALL, std::move(reply),
      [](const store::WriteResult& /*result*/, v1::RecordPersonalKeyResponse* /*response*/) {
        return absl::OkStatus();
      });
}

}  // namespace aurora::admin
