#include "controlplane/startup_policy/node_calls.h"

#include <memory>
#include <utility>

#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/peers/calls.h"
#include "shared/schema/first_key.h"
#include "shared/schema/kinds.h"
#include "shared/schema/settings_owner.h"

namespace aurora::startup_policy {
namespace {

bool IsFirstKey(const store::Entry& entry) {
  v1::AuthKeyResolved key;
  return entry.kind == schema::kAuthKey && key.ParseFromString(entry.resolved.value_or("")) &&
         key.spec().description() == schema::kFirstKeyDescription;
}

// Deleted entities count, or a restart would bring back the last one that an administrator has removed.
absl::StatusOr<bool> FindsEntity(store::Reader& reader, bool counts_first_key) {
  for (const schema::KindInfo& info : schema::kKindTable) {
    AURORA_ASSIGN_OR_RETURN(const auto rows, reader.List(info.names.kind, "", 2, /*live_only=*/false));
    if (schema::IsInFiles(info) && !rows.empty() && (counts_first_key || rows.size() > 1 || !IsFirstKey(rows[0]))) {
      return true;
    }
  }
  return false;
}

// Adapts a query to the two callbacks that the threads of the databases take.
template <class Query>
auto AsCallbacks(Query query, const admin::Reply<bool>& reply) {
  const auto result = std::make_shared<absl::StatusOr<bool>>();
  return std::pair([query = std::move(query), result](auto& database) { return (*result = query(database)).status(); },
                   [reply, result](const absl::Status& status) { reply(status.ok() ? *result : status); });
}

}  // namespace

// A reply that needs the control loop never comes once that has ended, so the wait looks for Stop.
template <class Result, class Begin>
absl::StatusOr<Result> NodeCalls::Await(const Begin& begin) {
  const auto promise = std::make_shared<std::promise<absl::StatusOr<Result>>>();
  auto future = promise->get_future();
  begin(admin::Reply<Result>([promise](absl::StatusOr<Result> result) { promise->set_value(std::move(result)); }));
  while (future.wait_for(std::chrono::milliseconds(200)) != std::future_status::ready) {
    if (!Sleep({})) {
      return absl::CancelledError("the node is stopping");
    }
  }
  return future.get();
}

template <class Response, class Request>
absl::StatusOr<Response> NodeCalls::Call(const Request& request) {
  const admin::Caller caller{"settings of " + handlers_.node_id()};
  return Await<Response>([&](const admin::Reply<Response>& reply) { admin::Serve(handlers_, caller, request, reply); });
}

absl::StatusOr<v1::ApplyResponse> NodeCalls::Apply(const v1::ApplyRequest& request) {
  return Call<v1::ApplyResponse>(request);
}

absl::StatusOr<v1::GetSyncStatusResponse> NodeCalls::SyncStatus() {
  return Call<v1::GetSyncStatusResponse>(v1::GetSyncStatusRequest());
}

absl::StatusOr<v1::PlanChangeResponse> NodeCalls::Plan(const v1::ApplyRequest& request) {
  v1::PlanChangeRequest planned;
  *planned.mutable_apply() = request;
  return Call<v1::PlanChangeResponse>(planned);
}

peers::Responses NodeCalls::AskForFileVersions() {
  const auto ask = [this](const admin::Reply<peers::Responses>& reply) {
    handlers_.deps().cluster->CallGroup(peers::Group::kAll, peers::kFileVersion, {},
                                        [reply](peers::Responses responses) { reply(std::move(responses)); });
  };
  return Await<peers::Responses>(ask).value_or(peers::Responses());
}

absl::StatusOr<bool> NodeCalls::HasKey() {
  AURORA_ASSIGN_OR_RETURN(const auto keys, Call<v1::ListAuthKeysResponse>(v1::ListAuthKeysRequest()));
  return !keys.auth_keys().empty();
}

absl::StatusOr<std::string> NodeCalls::CreateFirstKey() {
  AURORA_ASSIGN_OR_RETURN(const bool has_key, HasKey());
  if (has_key) {
    return "";
  }

  v1::CreateAuthKeyRequest request;
  request.mutable_auth_key()->set_name("first");
  request.mutable_auth_key()->set_description(schema::kFirstKeyDescription);
  AURORA_ASSIGN_OR_RETURN(const auto created, Call<v1::CreateAuthKeyResponse>(request));
  return created.auth_key().value();
}

absl::StatusOr<bool> NodeCalls::HasPolicy(bool counts_first_key) {
  return AskStore([counts_first_key](store::Reader& reader) { return FindsEntity(reader, counts_first_key); });
}

absl::StatusOr<bool> NodeCalls::HasFilePolicy() {
  return AskStore([](store::Reader& reader) -> absl::StatusOr<bool> {
    const absl::StatusOr<store::Entry> row = reader.Get(schema::kApplySet, schema::kSettingsOwner);
    AURORA_RETURN_IF_ERROR(absl::IsNotFound(row.status()) ? absl::OkStatus() : row.status());
    return row.ok() && row->resolved.has_value();
  });
}

crypto::SealKeys NodeCalls::EncryptionKeys() const {
  const config::Storage& storage = handlers_.deps().config->storage;
  return {storage.encryption_key, storage.encryption_key_previous};
}

absl::StatusOr<std::optional<SharedRecord>> NodeCalls::ReadShared() {
  const auto shared = std::make_shared<std::optional<SharedRecord>>();
  const auto read = [shared, keys = EncryptionKeys()](store::Reader& reader) -> absl::StatusOr<bool> {
    AURORA_ASSIGN_OR_RETURN(*shared, ReadSharedRecord(reader, keys));
    return true;
  };
  AURORA_RETURN_IF_ERROR(AskStore(read).status());
  return *shared;
}

absl::Status NodeCalls::WriteShared(const SharedRecord& shared) {
  const auto write = [shared, keys = EncryptionKeys()](const store::Transaction& transaction) -> absl::StatusOr<bool> {
    AURORA_RETURN_IF_ERROR(WriteSharedRecord(transaction, keys, shared));
    return true;
  };
  const auto transact = [&](const admin::Reply<bool>& reply) {
    const auto [work, done] = AsCallbacks(write, reply);
    store().Transact(work, done);
  };
  return Await<bool>(transact).status();
}

absl::StatusOr<bool> NodeCalls::AskStore(const std::function<absl::StatusOr<bool>(store::Reader&)>& query) {
  return Await<bool>([&](const admin::Reply<bool>& reply) {
    const auto [work, done] = AsCallbacks(query, reply);
    store().Read(work, done);
  });
}

absl::StatusOr<bool> NodeCalls::CreatedCluster() {
  const auto is_coordinator = [](identity::ElectionDb& db) -> absl::StatusOr<bool> {
    AURORA_ASSIGN_OR_RETURN(const identity::ElectionState state, db.Load());
    return !state.founding.founders.empty() && state.founding.founders.front().uid == state.node_uid;
  };
  return Await<bool>([&](const admin::Reply<bool>& reply) {
    const auto [work, done] = AsCallbacks(is_coordinator, reply);
    identity_.election->Submit(work, done);
  });
}

}  // namespace aurora::startup_policy
