#include "dataplane/routing/auth/jwt_reader.h"

#include <algorithm>
#include <utility>

#include "dataplane/base/types/person.h"
#include "dataplane/routing/auth/authenticate.h"
#include "shared/openid/groups.h"

namespace aurora::policy {
namespace {

constexpr std::string_view kNoMappedGroup = "The token is valid, but none of its groups maps to an API key.";

// Null: server.jwt maps to no key of this name or id.
const model::KeySecret* SecretOfMappedKey(const model::Snapshot& snapshot, std::string_view key) {
  if (snapshot.jwt_keys == nullptr) {
    return nullptr;
  }
  const auto mapped = snapshot.jwt_keys->find(key);
  const model::KeySecret* const secret =
      mapped == snapshot.jwt_keys->end() ? nullptr : snapshot.FindKey(mapped->second);
  return secret != nullptr && secret->key != nullptr ? secret : nullptr;
}

}  // namespace

const JwtReader::Person* JwtReader::Remembered(const model::SecretHash& sha256, int64_t unix_ms) {
  for (const People* people : {&recent_, &older_}) {
    if (const auto it = people->find(sha256); it != people->end()) {
      return unix_ms < it->second.ends_ms ? &it->second : nullptr;
    }
  }
  return nullptr;
}

const JwtReader::Person& JwtReader::Remember(const model::SecretHash& sha256, Person person) {
  if (recent_.size() >= kRememberedMax / 2) {
    older_ = std::exchange(recent_, {});
  }
  return recent_.insert_or_assign(sha256, std::move(person)).first->second;
}

std::string_view JwtReader::KeyOf(const std::vector<std::string>& groups) const {
  const auto rule = std::ranges::find_first_of(rules_->groups, groups, {}, &JwtRules::Group::name);
  return rule == rules_->groups.end() ? rules_->default_key : rule->key;
}

JwtReader::Person JwtReader::PersonOf(const openid::Claims& claims) const {
  Person out;
  out.ends_ms = (claims.expires_s() + openid::kSkewSeconds) * 1000;
  out.key = KeyOf(claims.Texts(rules_->groups_claim));
  if (!rules_->user_claim.empty()) {
    out.user = model::PersonSegment(claims.Text(rules_->user_claim));
  }
  out.session = {out.user.empty() ? 0 : signin::StableHash(out.user), 0, claims.issued_s() * 1000};
  return out;
}

AuthResult JwtReader::ReadOwn(std::string_view token, const model::SecretHash& sha256, const model::Snapshot& snapshot,
                              int64_t unix_ms) {
  if (const Person* known = Remembered(sha256, unix_ms); known != nullptr) {
    return Answer(*known, snapshot, unix_ms);
  }
  const std::optional<signin::Access> access = rules_->sealer->OpenAccess(token);
  if (!access.has_value()) {
    return {nullptr, AuthError::kTokenRefused, "This is not an access token of this gateway. Sign in again."};
  }
  const bool personal = token.starts_with(signin::PrefixOf(signin::TokenType::kPersonalKey));
  if (personal && !rules_->personal_keys) {
    return {nullptr, AuthError::kTokenRefused, "This gateway no longer accepts personal keys."};
  }
  if (unix_ms >= access->expires_s * 1000) {
    return {.error = AuthError::kTokenRefused,
            .reason =
                personal ? "This personal key has expired. Get a new one on the page /key." : "The token has expired.",
            .renewable = !personal};
  }
  Person person{access->expires_s * 1000, KeyOf(access->groups),  access->person,      access->session,
                access->resource,         access->upstream_token, access->upstream_url};
  return Answer(Remember(sha256, std::move(person)), snapshot, unix_ms);
}

AuthResult JwtReader::Answer(const Person& person, const model::Snapshot& snapshot, int64_t unix_ms) const {
  const model::KeySecret* const secret = SecretOfMappedKey(snapshot, person.key);
  if (snapshot.sign_outs != nullptr && snapshot.sign_outs->Ends(person.session)) {
    // A block ends the sessions too, but signing in again would not help.
    const bool is_blocked =
        snapshot.sign_outs->Blocks(person.session.person, secret == nullptr ? "" : secret->key->user_path);
    return {secret, is_blocked ? AuthError::kPersonBlocked : AuthError::kSignedOut, "", person.user};
  }
  if (person.key.empty()) {
    return {nullptr, AuthError::kTokenWithoutKey, std::string(kNoMappedGroup)};
  }
  if (secret != nullptr) {
    return {secret, CheckSecret(*secret, unix_ms), "", person.user, !rules_->user_claim.empty(), person.ends_ms,
            &person};
  }
  return {nullptr, AuthError::kTokenWithoutKey,
          "The token is valid, but the API key '" + std::string(person.key) + "', to which it maps, does not exist."};
}

AuthResult JwtReader::Read(std::string_view token, const model::SecretHash& sha256, const model::Snapshot& snapshot,
                           int64_t unix_ms) {
  if (token.starts_with(signin::kTokenPrefix)) {
    return ReadOwn(token, sha256, snapshot, unix_ms);
  }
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
    return {.error = AuthError::kTokenRefused, .reason = reason + ".", .renewable = openid::IsExpiry(claims.status())};
  }
  if (const absl::Status listed = openid::CheckGroupsAreListed(*claims, rules_->groups_claim);
      !listed.ok() && !rules_->groups.empty()) {
    return {nullptr, AuthError::kTokenWithoutKey, std::string(listed.message())};
  }
  Person person = PersonOf(*claims);
  if (person.key.empty()) {
    return {nullptr, AuthError::kTokenWithoutKey,
            std::string(kNoMappedGroup) + " " + openid::DescribeGroups(*claims, rules_->groups_claim)};
  }
  return Answer(Remember(sha256, std::move(person)), snapshot, unix_ms);
}

}  // namespace aurora::policy
