// What people call keys, budgets and rate limits, and the names that the node has for them.
#include <optional>
#include <string>
#include <vector>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/schema/key_names.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"

namespace aurora::ctl {

namespace {

using Keys = std::vector<schema::NamedKey>;

bool IsExactKey(const std::string& text) {
  return text.starts_with(schema::kKeyIdPrefix) || schema::IsGeneratedKeyId(text);
}

// The keys with this name or id. Nothing: they cannot be read. The command itself will then fail too, and say why.
std::optional<Keys> KeysCalled(Session& session, const std::string& text) {
  Keys found;
  if (IsExactKey(text)) {
    return found;
  }
  v1::ListAuthKeysRequest request;
  v1::ListAuthKeysResponse page;
  request.set_page_size(1000);
  request.set_name(text);
  do {
    page.Clear();
    if (!session.Call(request, &page).ok()) {
      return std::nullopt;
    }
    for (const v1::AuthKey& key : page.auth_keys()) {
      if (key.id() == text || key.name() == text) {
        found.push_back({key.id(), key.name(), key.user_path(), key.has_deactivated_at()});
      }
    }
    request.set_page_token(page.next_page_token());
  } while (!page.next_page_token().empty());
  return found;
}

absl::StatusOr<std::string> OnlyOne(const Keys& keys, const std::string& text) {
  if (keys.size() > 1) {
    return InvalidArgument(schema::AmbiguousKeyMessage(text, keys));
  }
  if (text == schema::kKeyIdPrefix) {
    return InvalidArgument("\"id:\" must be followed by the id of a key");
  }
  if (text.starts_with(schema::kKeyIdPrefix)) {
    return text.substr(schema::kKeyIdPrefix.size());
  }
  return keys.empty() ? text : keys[0].id;
}

}  // namespace

absl::StatusOr<std::string> KeyId(Session& session, const std::string& text) {
  Keys keys = KeysCalled(session, text).value_or(Keys());
  schema::DropRevokedNamesakes(text, keys);
  return OnlyOne(keys, text);
}

absl::StatusOr<std::string> KeyReference(Session& session, const std::string& text) {
  AURORA_ASSIGN_OR_RETURN(const std::string id, KeyId(session, text));
  // The prefix is needed only where the id is also the name of another key.
  const bool plain = id == text || KeyId(session, id).value_or("") == id;
  return plain ? id : std::string(schema::kKeyIdPrefix) + id;
}

absl::StatusOr<std::string> UsedKeyId(Session& session, const std::string& text) {
  const std::optional<Keys> keys = KeysCalled(session, text);
  if (keys.has_value() && keys->empty() && !IsExactKey(text)) {
    session.err << "warning: no API key has the name or id " << config::Quoted(text) << "; see aurora-ctl keys list\n";
  }
  return OnlyOne(keys.value_or(Keys()), text);
}

absl::StatusOr<std::string> ScopeOf(Session& session, const std::string& kind, const std::string& typed) {
  constexpr std::string_view kKey = "key:";
  if (typed.starts_with('/')) {
    return "path:" + typed;
  }
  if (kind == schema::kRateLimit || typed.starts_with("path:")) {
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
  const size_t at = kind == schema::kSessionCap ? std::string::npos : typed.rfind('@');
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
