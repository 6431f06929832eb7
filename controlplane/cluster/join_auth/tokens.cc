#include "controlplane/cluster/join_auth/tokens.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace aurora::joining {
namespace {

bool Earlier(const TokenUse& a, const TokenUse& b) {
  return std::tie(a.at_ms, a.uid) < std::tie(b.at_ms, b.uid);
}

// Adds the uses of `more`. Of each node the first one counts. There may be more than `uses_max`: two members that have
// not heard of each other's use both let a node in.
bool MergeUses(Token& token, const std::vector<TokenUse>& more) {
  const std::vector<TokenUse> before = token.uses;
  for (const TokenUse& use : more) {
    const auto same =
        std::find_if(token.uses.begin(), token.uses.end(), [&](const TokenUse& u) { return u.uid == use.uid; });
    if (same == token.uses.end()) {
      token.uses.push_back(use);
    } else if (Earlier(use, *same)) {
      *same = use;
    }
  }
  std::sort(token.uses.begin(), token.uses.end(), Earlier);
  if (token.uses.size() > kUsesMax) {
    token.uses.resize(kUsesMax);
  }
  return token.uses != before;
}

bool Older(const Token* a, const Token* b) {
  return std::tie(a->created_ms, a->id) < std::tie(b->created_ms, b->id);
}

}  // namespace

std::string_view Name(TokenState state) {
  switch (state) {
    case TokenState::kUsable:
      return "usable";
    case TokenState::kUsed:
      return "used";
    case TokenState::kExpired:
      return "expired";
    case TokenState::kRevoked:
      return "revoked";
  }
  return "";
}

TokenBook::TokenBook(std::vector<Token> stored) {
  for (Token& token : stored) {
    const std::string id = token.id;
    tokens_[id] = std::move(token);
  }
}

absl::Status TokenBook::Add(Token token, int64_t now_ms) {
  Forget(now_ms);
  if (tokens_.size() >= kTokensMax) {
    return ResourceExhausted("there are " + std::to_string(kTokensMax) +
                             " join tokens already; revoked and expired ones are deleted after 30 days");
  }
  const std::string id = token.id;
  tokens_[id] = std::move(token);
  return absl::OkStatus();
}

absl::Status TokenBook::Revoke(std::string_view id) {
  const auto at = tokens_.find(id);
  if (at == tokens_.end()) {
    return NotFound("id: no join token \"" + std::string(id) + "\"; `cluster token list` shows them");
  }
  at->second.revoked = true;
  return absl::OkStatus();
}

bool TokenBook::Use(std::string_view id, TokenUse use) {
  const auto at = tokens_.find(id);
  return at != tokens_.end() && !at->second.members() && MergeUses(at->second, {std::move(use)});
}

bool TokenBook::Merge(const Token& told, int64_t now_ms) {
  const auto at = tokens_.find(told.id);
  if (at != tokens_.end()) {
    Token& own = at->second;
    const bool revoked = told.revoked && !std::exchange(own.revoked, own.revoked || told.revoked);
    return MergeUses(own, told.uses) || revoked;
  }
  const bool over = told.expires_ms != 0 && told.expires_ms + kEndedKeptMs < now_ms;
  if (over || tokens_.size() >= kTokensMax + kMemberKeysMax) {
    return false;
  }
  tokens_[told.id] = told;
  Forget(now_ms);
  return tokens_.contains(told.id);
}

const Token* TokenBook::Find(std::string_view id) const {
  const auto at = tokens_.find(id);
  return at == tokens_.end() ? nullptr : &at->second;
}

TokenState TokenBook::StateOf(const Token& token, int64_t now_ms) {
  if (token.revoked) {
    return TokenState::kRevoked;
  }
  if (token.members()) {
    return TokenState::kUsable;
  }
  if (token.uses.size() >= token.uses_max) {
    return TokenState::kUsed;
  }
  return token.expires_ms <= now_ms ? TokenState::kExpired : TokenState::kUsable;
}

// A node may come again with the token that let it in: it may have lost the stream before it got the members' key.
bool TokenBook::Admits(std::string_view id, std::string_view uid, int64_t now_ms) const {
  const Token* token = Find(id);
  if (token == nullptr || token->revoked) {
    return false;
  }
  return StateOf(*token, now_ms) == TokenState::kUsable ||
         std::any_of(token->uses.begin(), token->uses.end(), [&](const TokenUse& use) { return use.uid == uid; });
}

bool TokenBook::HasMembersKey() const {
  return std::any_of(tokens_.begin(), tokens_.end(),
                     [](const auto& entry) { return entry.second.members() && !entry.second.revoked; });
}

std::vector<JoinKey> TokenBook::Keys() const {
  std::vector<JoinKey> keys;
  keys.reserve(tokens_.size());
  for (const auto& [id, token] : tokens_) {
    if (token.members() && !token.revoked) {
      keys.push_back({"the members' key", token.key, ""});
    }
  }
  for (const auto& [id, token] : tokens_) {
    if (!token.members()) {
      keys.push_back({"join token " + id, token.key, id});
    }
  }
  return keys;
}

// Members that were apart may have made a key each. The oldest ones stay, on every member the same. A revoked members'
// key is remembered for good, because a member may come back with it at any time.
void TokenBook::Forget(int64_t now_ms) {
  std::erase_if(tokens_, [&](const auto& entry) {
    return !entry.second.members() && entry.second.expires_ms + kEndedKeptMs < now_ms;
  });
  std::vector<const Token*> members;
  for (const auto& [id, token] : tokens_) {
    if (token.members() && !token.revoked) {
      members.push_back(&token);
    }
  }
  std::sort(members.begin(), members.end(), Older);
  for (size_t i = kMemberKeysMax; i < members.size(); ++i) {
    const std::string id = members[i]->id;
    tokens_.erase(id);
  }
}

}  // namespace aurora::joining
