// What people call keys, budgets and rate limits, and the names that the node has for them.
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {

namespace {

bool IsUuid(const std::string& text) {
  constexpr size_t kUuidSize = 36;
  return text.size() == kUuidSize && text.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos;
}

// The keys with this name or id. Nothing: they cannot be read. The command itself will then fail too, and say why.
std::optional<std::vector<v1::AuthKey>> KeysCalled(Session& session, const std::string& text) {
  std::vector<v1::AuthKey> found;
  if (IsUuid(text)) {
    return found;
  }
  v1::ListAuthKeysRequest request;
  v1::ListAuthKeysResponse page;
  request.set_page_size(1000);
  do {
    page.Clear();
    if (!session.Call(request, &page).ok()) {
      return std::nullopt;
    }
    for (const v1::AuthKey& key : page.auth_keys()) {
      if (key.id() == text) {
        return std::vector<v1::AuthKey>{key};
      }
      if (key.name() == text) {
        found.push_back(key);
      }
    }
    request.set_page_token(page.next_page_token());
  } while (!page.next_page_token().empty());
  return found;
}

absl::StatusOr<std::string> OnlyOne(const std::vector<v1::AuthKey>& keys, const std::string& text) {
  if (keys.size() > 1) {
    return InvalidArgument(std::to_string(keys.size()) + " keys have the name " + config::Quoted(text) +
                           "; give the id, such as " + keys[0].id() + " or " + keys[1].id());
  }
  return keys.empty() ? text : keys[0].id();
}

}  // namespace

absl::StatusOr<std::string> KeyId(Session& session, const std::string& text) {
  std::vector<v1::AuthKey> keys = KeysCalled(session, text).value_or(std::vector<v1::AuthKey>());
  const auto revoked = [](const v1::AuthKey& key) { return key.has_deactivated_at(); };
  if (!std::all_of(keys.begin(), keys.end(), revoked)) {
    keys.erase(std::remove_if(keys.begin(), keys.end(), revoked), keys.end());
  }
  return OnlyOne(keys, text);
}

absl::StatusOr<std::string> UsedKeyId(Session& session, const std::string& text) {
  const std::optional<std::vector<v1::AuthKey>> keys = KeysCalled(session, text);
  if (keys.has_value() && keys->empty() && !IsUuid(text)) {
    session.err << "warning: no API key has the name or id " << config::Quoted(text) << "; see aurora-ctl keys list\n";
  }
  return OnlyOne(keys.value_or(std::vector<v1::AuthKey>()), text);
}

absl::StatusOr<std::string> ScopeOf(Session& session, const std::string& kind, const std::string& typed) {
  constexpr std::string_view kKey = "key:";
  if (typed.starts_with('/')) {
    return "path:" + typed;
  }
  if (kind != schema::kBudget || typed.starts_with("path:")) {
    return typed;
  }
  AURORA_ASSIGN_OR_RETURN(const std::string id,
                          KeyId(session, typed.starts_with(kKey) ? typed.substr(kKey.size()) : typed));
  return std::string(kKey) + id;
}

absl::StatusOr<std::string> StoredName(Session& session, const std::string& kind, const std::string& typed) {
  if (schema::InfoOfKind(kind).references != schema::References::kScope) {
    return typed;
  }
  const size_t at = typed.rfind('@');
  AURORA_ASSIGN_OR_RETURN(const std::string scope, ScopeOf(session, kind, typed.substr(0, at)));
  if (kind != schema::kBudget || at != std::string::npos) {
    return at == std::string::npos ? scope : scope + typed.substr(at);
  }
  std::vector<std::string> names;
  const grpc::Status listed = SharedEach(session, kind, [&](const nlohmann::ordered_json& budget) {
    if (budget.value("scope", "") == scope) {
      names.push_back(scope + "@" + budget.value("period", ""));
    }
  });
  if (listed.ok() && names.size() > 1) {
    return InvalidArgument("there are " + std::to_string(names.size()) + " budgets for " + typed +
                           "; name one, such as " + names[0] + " or " + names[1]);
  }
  return names.empty() ? scope + "@month" : names[0];
}

}  // namespace aurora::ctl
