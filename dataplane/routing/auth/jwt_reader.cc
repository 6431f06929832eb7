#include "dataplane/routing/auth/jwt_reader.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/types/person.h"
#include "dataplane/routing/auth/authenticate.h"

namespace aurora::policy {

const JwtReader::Person* JwtReader::Remembered(const model::SecretHash& sha256, int64_t unix_ms) {
  for (const People* people : {&recent_, &older_}) {
    if (const auto it = people->find(sha256); it != people->end()) {
      return unix_ms < it->second.ends_ms ? &it->second : nullptr;
    }
  }
  return nullptr;
}

JwtReader::Person JwtReader::PersonOf(const openid::Claims& claims) const {
  Person out;
  out.ends_ms = (claims.expires_s() + openid::kSkewSeconds) * 1000;
  out.key = rules_->default_key;
  if (!rules_->user_claim.empty()) {
    out.user = model::PersonSegment(claims.Text(rules_->user_claim));
  }
  const std::vector<std::string> theirs = claims.Texts(rules_->groups_claim);
  const auto rule = std::find_if(rules_->groups.begin(), rules_->groups.end(), [&](const JwtRules::Group& group) {
    return std::find(theirs.begin(), theirs.end(), group.name) != theirs.end();
  });
  if (rule != rules_->groups.end()) {
    out.key = rule->key;
  }
  return out;
}

AuthResult JwtReader::Answer(const Person& person, const model::Snapshot& snapshot, int64_t unix_ms) const {
  if (person.key.empty()) {
    return {nullptr, AuthError::kTokenWithoutKey, "The token is valid, but none of its groups maps to an API key."};
  }
  if (snapshot.jwt_keys != nullptr) {
    if (const auto it = snapshot.jwt_keys->find(person.key); it != snapshot.jwt_keys->end()) {
      const model::KeySecret* secret = snapshot.FindKey(it->second);
      if (secret != nullptr && secret->key != nullptr) {
        return {secret, CheckSecret(*secret, unix_ms), "", person.user, !rules_->user_claim.empty(), person.ends_ms};
      }
    }
  }
  return {nullptr, AuthError::kTokenWithoutKey,
          "The token is valid, but the API key '" + std::string(person.key) + "', to which it maps, does not exist."};
}

AuthResult JwtReader::Read(std::string_view token, const model::SecretHash& sha256, const model::Snapshot& snapshot,
                           int64_t unix_ms) {
  if (std::shared_ptr<const openid::KeySet> now = source_.keys(); now != keys_) {
    keys_ = std::move(now);
    recent_.clear();
    older_.clear();
  }
  if (const Person* known = Remembered(sha256, unix_ms); known != nullptr) {
    return Answer(*known, snapshot, unix_ms);
  }
  if (keys_ == nullptr) {
    return {nullptr, AuthError::kTokenNotCheckable,
            "The keys of the OpenID provider could not be read yet; try again."};
  }
  const absl::StatusOr<openid::Claims> claims =
      openid::Verify(token, *keys_, {rules_->issuer, rules_->audiences, unix_ms / 1000});
  if (absl::IsNotFound(claims.status()) && source_.renew()) {
    return {nullptr, AuthError::kTokenNotCheckable,
            "The token is signed with a new key, which is being read; try again."};
  }
  if (!claims.ok()) {
    std::string reason(claims.status().message());
    reason[0] = 'T';  // "the token …"
    return {nullptr, AuthError::kTokenRefused, reason + "."};
  }
  if (recent_.size() >= kRememberedMax / 2) {
    older_ = std::move(recent_);
    recent_.clear();
  }
  return Answer(recent_.insert_or_assign(sha256, PersonOf(*claims)).first->second, snapshot, unix_ms);
}

}  // namespace aurora::policy
