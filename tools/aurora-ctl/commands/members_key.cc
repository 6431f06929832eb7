// aurora-ctl cluster members-key: the key by which members know each other.
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {
namespace {

const std::vector<Column> kMembersKeyColumns = {{"ID", "id"}, {"STATE", "state"}, {"CREATED", "created_at"}};

int MembersKeyList(Session& session) {
  v1::ListMembersKeysResponse response;
  if (const grpc::Status status = session.List(v1::ListMembersKeysRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  nlohmann::ordered_json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["keys"], kMembersKeyColumns);
  return kOk;
}

int MembersKeyRevoke(Session& session, const std::string& id) {
  v1::RevokeMembersKeyRequest request;
  request.set_id(id);
  v1::RevokeMembersKeyResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? kOk : session.Fail(status);
}

}  // namespace

void AddMembersKey(CLI::App& cluster, std::function<int(Session&)>& action) {
  CLI::App* group = cluster.add_subcommand("members-key", "Manage the key by which members know each other");
  group->require_subcommand(1);

  CLI::App* list = group->add_subcommand("list", "List the ids of the valid and the revoked keys");
  list->callback([&action] { action = MembersKeyList; });

  const auto id = std::make_shared<std::string>();
  CLI::App* revoke = group->add_subcommand("revoke", "Revoke a key; the connected members get a new one");
  revoke->add_option("ID", *id)->required();
  revoke->callback([&action, id] { action = [id](Session& session) { return MembersKeyRevoke(session, *id); }; });
}

}  // namespace aurora::ctl
