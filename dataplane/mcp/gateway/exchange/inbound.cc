#include "dataplane/mcp/gateway/exchange/inbound.h"

#include "dataplane/base/types/unknown_names.h"
#include "dataplane/mcp/gateway/protocol/methods.h"
#include "dataplane/routing/auth/session_token.h"

namespace aurora::mcp {
namespace {

constexpr int64_t kSessionSeconds = 7 * 86'400;

// The caller and the server in the loop's present policy.
struct Present {
  const model::AuthKey* key = nullptr;
  const Server* server = nullptr;  // null: one of the two is gone
};

Present PresentOf(const model::Snapshot& snapshot, const model::SecretHash& key, const Server& server) {
  const model::KeySecret* const secret = snapshot.FindKey(key);
  if (secret == nullptr || snapshot.catalog->mcp == nullptr) {
    return {};
  }
  const Server* const now = snapshot.catalog->mcp->Find(server.name);
  return {secret->key.get(), now != nullptr && now->url == server.url ? now : nullptr};
}

}  // namespace

std::string_view Inbound::PathOf(const model::AuthKey& key) const {
  const std::string_view person = admission.PersonOf(record).path;
  return !person.empty() && key.user_path == admission.key().user_path ? person : key.user_path;
}

Access Inbound::AccessNow(const Server& server) const {
  const Present now = PresentOf(*context.snapshot, admission.key_hash(), server);
  return now.server == nullptr ? Access::kNone : AccessTo({*now.key, PathOf(*now.key)}, *now.server);
}

bool Inbound::MayUseNow(const Server& server, std::string_view tool, std::string_view sha256) const {
  const Present now = PresentOf(*context.snapshot, admission.key_hash(), server);
  return now.server != nullptr && MayUse({*now.key, PathOf(*now.key)}, *now.server, tool, sha256);
}

bool Inbound::MayUseMethodNow(const Server& server, std::string_view name) const {
  const MethodNeeds needs = RuleOfMethod(name).needs;
  if (needs != MethodNeeds::kGrantByName) {
    return needs != MethodNeeds::kWholeServer || AccessNow(server) == Access::kAll;
  }
  const model::UnknownNames* const settings = context.options.unknown_names.get();
  if (settings != nullptr && settings->Allows(name) && AccessNow(server) == Access::kAll) {
    return true;
  }
  const Present now = PresentOf(*context.snapshot, admission.key_hash(), server);
  return now.server != nullptr && IsMethodGranted({*now.key, PathOf(*now.key)}, *now.server, name);
}

std::string Inbound::SessionPurpose() const {
  std::string purpose = "mcp session\n";
  purpose.append(record.auth_key_id.view()).append("\n").append(record.user_path.view());
  return named == nullptr ? purpose : purpose.append("\n").append(named->name).append("\n").append(named->url);
}

std::string Inbound::SessionLine(std::string_view content) const {
  std::string line;
  const int64_t expires_s = context.unix_us / 1'000'000 + kSessionSeconds;
  http::AppendHeader(line, kSessionHeader,
                     policy::SealToken(admission.catalog(), SessionPurpose(), expires_s, content));
  return line;
}

std::string Inbound::CallName(std::string_view id) const {
  return SessionPurpose().append("\n").append(headers.session).append("\n").append(id);
}

steps::Request Inbound::FilterInput(const Target& target, std::string_view texts) const {
  return {.body = texts,
          .model = target.tool,
          .route = &route,
          .key = &admission.key(),
          .provider = target.server->address.name,
          .model_there = target.tool,
          .offloads = context.options.offloads,
          .record = &record};
}

bool Inbound::HasGuardrailsByTool(const Target& target) const {
  steps::Request input = FilterInput(target, "");
  input.model = input.model_there = "";
  const auto in_policy = [&](const model::Snapshot& snapshot) {
    return !context.steps->ModelsWithOtherGuardrails(input, snapshot).empty();
  };
  return context.steps != nullptr && (in_policy(*context.snapshot) || in_policy(*admission.snapshot()));
}

}  // namespace aurora::mcp
