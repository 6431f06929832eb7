// aurora-ctl cluster token: the tokens by which new nodes join.
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/commands/invitations.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

const std::vector<Column> kJoinTokenColumns = {
    {"ID", "id"},         {"STATE", "state"},   {"EXPIRES", "expires_at"},
    {"USES", "uses_max"}, {"USED-BY", "nodes"}, {"CREATED", "created_at", true}};

// The token goes to stdout alone in table format, so that a script can pass it on.
int JoinTokenCreate(Session& session, const std::string& valid, int32_t uses) {
  v1::CreateJoinTokenRequest request;
  const std::optional<Duration> span = config::ParseDuration(valid);
  if (!span.has_value() || span->micros() < 1'000'000) {
    return session.Fail(kUsage, "--valid: " + config::Quoted(valid) + " is not a duration, want one such as 30m or 7d");
  }
  request.set_valid_seconds(span->micros() / 1'000'000);
  request.set_uses(uses);
  v1::CreateJoinTokenResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  if (session.format == Format::kTable) {
    session.out << response.token().token() << "\n";
  } else {
    PrintEntity(session.out, session.format, protojson::ToJson(response.token()));
  }
  return kOk;
}

int JoinTokenList(Session& session) {
  v1::ListJoinTokensResponse response;
  if (const grpc::Status status = session.List(v1::ListJoinTokensRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  Json body = protojson::ToJson(response);
  for (Json& token : body["tokens"]) {
    token.erase("token");  // shown only once, when it is made
  }
  Print(session.out, session.format, body, body["tokens"], kJoinTokenColumns);
  return kOk;
}

int JoinTokenRevoke(Session& session, const std::string& id) {
  v1::RevokeJoinTokenRequest request;
  request.set_id(id);
  v1::RevokeJoinTokenResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? kOk : session.Fail(status);
}

}  // namespace

void AddJoinTokens(CLI::App& cluster, std::function<int(Session&)>& action) {
  AddInvitations(cluster, action);

  struct Flags {
    std::string id;
    std::string valid = "24h";
    int32_t uses = 1;
  };
  const auto flags = std::make_shared<Flags>();
  CLI::App* token = cluster.add_subcommand("token", "Manage join tokens");
  token->require_subcommand(1);
  const auto leaf = [&](const std::string& name, const std::string& help, std::function<int(Session&)> work) {
    CLI::App* verb = token->add_subcommand(name, help);
    verb->callback([&action, work = std::move(work)] { action = work; });
    return verb;
  };
  CLI::App* create = leaf("create", "Create a token for a new node's CLUSTER_JOIN_TOKEN",
                          [flags](Session& s) { return JoinTokenCreate(s, flags->valid, flags->uses); });
  create->add_option("--valid", flags->valid, "Validity, at most 30d")->capture_default_str();
  create->add_option("--uses", flags->uses, "Number of nodes that may use it")
      ->check(CLI::Range(1, 16))
      ->capture_default_str();
  leaf("list", "List tokens and the nodes that used them", JoinTokenList);
  leaf("revoke", "Revoke a token; nodes that used it remain members",
       [flags](Session& s) { return JoinTokenRevoke(s, flags->id); })
      ->add_option("ID", flags->id)
      ->required();
}

}  // namespace aurora::ctl
