#include "controlplane/signin/driver/policy.h"

#include <vector>

#include "aurora/v1/policy.pb.h"
#include "controlplane/admin/handlers/access/personal_keys.h"
#include "shared/base/status.h"
#include "shared/schema/kinds.h"

namespace aurora::signin {
namespace {

absl::StatusOr<bool> IsBlocked(store::Reader& reader, const std::string& person) {
  const absl::StatusOr<store::Entry> row = reader.Get(schema::kPersonBlock, person);
  if (absl::IsNotFound(row.status())) {
    return false;
  }
  AURORA_RETURN_IF_ERROR(row.status());
  v1::PersonBlockSpec spec;
  return !spec.ParseFromString(row->resolved.value_or("")) || spec.active();
}

absl::StatusOr<RelayServer> RelayServerOf(const v1::McpServerSpec& spec, const crypto::SealKeys& keys) {
  crypto::Secret secret;
  if (spec.has_secret()) {
    const std::string field = std::string(schema::kMcpServer) + "/" + spec.name() + "/secret";
    AURORA_ASSIGN_OR_RETURN(secret, crypto::Open(keys, spec.secret().sealed(), field));
  }
  return RelayServer{spec.name(),      spec.url(), spec.authorization_url(), spec.token_url(),
                     spec.client_id(), secret,     spec.oauth_scope(),       spec.ca_file()};
}

}  // namespace

Settings SettingsOf(const config::Config& config) {
  const config::Jwt& jwt = config.server.jwt;
  const config::SignIn& sign_in = config.server.sign_in;
  std::vector<std::string> groups;
  std::vector<std::string> keys;
  for (const config::Jwt::Rule& rule : jwt.Rules()) {
    groups.push_back(rule.group);
    keys.push_back(rule.key);
  }
  return {.node_id = config.cluster.node_id,
          .public_url = config.server.public_url,
          .issuer = jwt.issuer,
          .ca_file = jwt.ca_file,
          .client_id = sign_in.client_id,
          .client_secret = sign_in.client_secret,
          .scopes = sign_in.scopes,
          .parameters = sign_in.parameters,
          .user_claim = jwt.user_claim,
          .groups_claim = jwt.groups_claim,
          .groups = groups,
          .keys = keys,
          .default_key = jwt.default_key,
          .require_verified_email = sign_in.require_verified_email,
          .token_lifetime_s = sign_in.token_lifetime.millis() / 1000,
          .session_lifetime_s = sign_in.session_lifetime.millis() / 1000,
          .personal_key_lifetime_s = sign_in.personal_key_lifetime.millis() / 1000,
          .device_flow = sign_in.device_flow,
          .fetches_documents = sign_in.client_metadata && config.server.fetch_files != config::FetchFiles::kNone,
          .public_documents_only = config.server.fetch_files != config::FetchFiles::kAny,
          .public_servers_only = !config.admin.allow_private_networks};
}

absl::StatusOr<Policy> LoadPolicy(store::Reader& reader, const crypto::SealKeys& keys, const std::string& person,
                                  const std::string& resource, int64_t now_s) {
  Policy policy;
  AURORA_ASSIGN_OR_RETURN(policy.sign_out, admin::LoadSignOut(reader, person));
  AURORA_ASSIGN_OR_RETURN(policy.blocked, IsBlocked(reader, person));
  AURORA_ASSIGN_OR_RETURN(const v1::PersonalKeysSpec listed, admin::LoadPersonalKeys(reader, person, now_s));
  for (const v1::PersonalKey& key : listed.keys()) {
    policy.personal_keys.push_back(
        {{0, key.id(), key.since_ms()}, key.name(), key.hint(), key.created_unix_s(), key.expires_unix_s()});
  }

  AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> servers,
                          reader.List(schema::kMcpServer, "", store::kListMax));
  for (const store::Entry& row : servers) {
    v1::McpServerSpec spec;
    if (!ResourceCovers(resource, "/mcp/" + row.id) || !spec.ParseFromString(row.resolved.value_or(""))) {
      continue;
    }
    if (spec.as_person() != "relay") {
      policy.exchanges = policy.exchanges || !spec.as_person().empty();
    } else if (resource == "/mcp/" + row.id) {
      AURORA_ASSIGN_OR_RETURN(policy.relay, RelayServerOf(spec, keys));
    }
  }
  return policy;
}

}  // namespace aurora::signin
