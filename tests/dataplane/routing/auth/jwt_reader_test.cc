// For which API key a client's JSON web token counts, and what is said of one that is not taken.
#include "dataplane/routing/auth/jwt_reader.h"

#include "dataplane/routing/auth/authenticate.h"
#include "tests/support/jwt_signer.h"
#include "tests/support/test.h"

namespace aurora::policy {
namespace {

constexpr int64_t kNowMs = 1'700'000'000'000;

std::shared_ptr<const model::AuthKey> KeyNamed(const std::string& name) {
  auto key = std::make_shared<model::AuthKey>();
  key->id = "id of " + name;
  key->name = name;
  key->user_path = "/" + name;
  return key;
}

struct Fixture {
  Fixture() {
    rules.issuer = "https://id.example.com";
    rules.audiences = {"aurora-api"};
    rules.groups_claim = "realm.groups";
    rules.groups = {{"search", "search-key"}, {"ops", "ops-key"}, {"gone", "no such key"}};
    rules.user_claim = "email";
    auto names = std::make_shared<StringMap<model::SecretHash>>();
    for (const std::string name : {"search-key", "ops-key", "other-key"}) {
      const model::SecretHash hash = crypto::Sha256Of("secret of " + name);
      names->emplace(name, hash);
      auto shard = std::make_shared<model::KeyShard>();
      if (snapshot.key_shards[hash[0]] != nullptr) {
        *shard = *snapshot.key_shards[hash[0]];
      }
      shard->emplace(hash, model::KeySecret{hash, 0, KeyNamed(name)});
      snapshot.key_shards[hash[0]] = shard;
    }
    snapshot.jwt_keys = names;
    Publish(signer);
  }

  void Publish(const Signer& by) {
    keys = std::make_shared<const openid::KeySet>(
        *openid::KeySet::Parse(AnyJson{{"keys", AnyJson::array({by.jwk})}}.dump()));
  }
  JwtReader Reader() {
    return {std::make_shared<const JwtRules>(rules),
            {[this] {
               ++looks;
               return keys;
             },
             [this] {
               ++renewals;
               return can_renew;
             }}};
  }
  static AnyJson Claims(const std::string& group) {
    return {{"iss", "https://id.example.com"},
            {"aud", "aurora-api"},
            {"exp", kNowMs / 1000 + 300},
            {"email", "ann@example.com"},
            {"realm", {{"groups", {group}}}}};
  }
  AuthResult Read(JwtReader& reader, const std::string& token, int64_t at_ms = kNowMs) {
    return reader.Read(token, crypto::Sha256Of(token), snapshot, at_ms);
  }

  JwtRules rules;
  model::Snapshot snapshot;
  Signer signer = MakeSigner("ES256", "k1");
  std::shared_ptr<const openid::KeySet> keys;
  int looks = 0;
  int renewals = 0;
  bool can_renew = true;
};

TEST_CASE("a token counts for the API key of the first group that fits, and tells who it is") {
  Fixture f;
  JwtReader reader = f.Reader();
  AnyJson claims = Fixture::Claims("ops");
  const AuthResult ops = f.Read(reader, Token(f.signer, claims));
  REQUIRE(ops.error == AuthError::kNone);
  CHECK(ops.secret->key->name == "ops-key");
  CHECK(ops.user == "ann@example.com");
  claims["realm"]["groups"] = {"ops", "search"};
  CHECK(f.Read(reader, Token(f.signer, claims)).secret->key->name == "search-key");
}

TEST_CASE("who has no group with a key is told so, unless there is a key for everybody else") {
  Fixture f;
  JwtReader strict = f.Reader();
  const std::string token = Token(f.signer, Fixture::Claims("chess"));
  const AuthResult none = f.Read(strict, token);
  CHECK(none.error == AuthError::kTokenWithoutKey);
  CHECK(StatusOf(none.error) == 403);
  const AuthResult gone = f.Read(strict, Token(f.signer, Fixture::Claims("gone")));
  CHECK(gone.error == AuthError::kTokenWithoutKey);
  CHECK(gone.reason.find("'no such key'") != std::string::npos);
  f.rules.default_key = "other-key";
  JwtReader open = f.Reader();
  CHECK(f.Read(open, token).secret->key->name == "other-key");
}

TEST_CASE("a remembered token is refused from its end on, and when its key is no longer valid") {
  Fixture f;
  JwtReader reader = f.Reader();
  const std::string token = Token(f.signer, Fixture::Claims("ops"));
  const int64_t end_ms = kNowMs + (300 + openid::kSkewSeconds) * 1000;
  CHECK(f.Read(reader, token).error == AuthError::kNone);
  CHECK(f.Read(reader, token, end_ms - 1).error == AuthError::kNone);
  const AuthResult late = f.Read(reader, token, end_ms);
  CHECK(late.error == AuthError::kTokenRefused);
  CHECK(late.reason == "The token has expired; sign in again.");
  f.Publish(MakeSigner("ES256", "k1"));  // the provider has other keys now
  CHECK(f.Read(reader, token).error == AuthError::kTokenRefused);
}

TEST_CASE("a token waits for the provider's keys, and a forged one does not make it wait forever") {
  Fixture f;
  JwtReader reader = f.Reader();
  const std::string token = Token(MakeSigner("ES256", "k2"), Fixture::Claims("ops"));
  CHECK(f.Read(reader, token).error == AuthError::kTokenNotCheckable);
  CHECK(f.renewals == 1);
  f.can_renew = false;
  CHECK(f.Read(reader, token).error == AuthError::kTokenRefused);
  f.keys = nullptr;
  CHECK(StatusOf(f.Read(reader, Token(f.signer, Fixture::Claims("ops"))).error) == 503);
}

TEST_CASE("a name stays one part of the user path, whatever is in it") {
  Fixture f;
  JwtReader reader = f.Reader();
  const auto user = [&](const std::string& email) {
    AnyJson claims = Fixture::Claims("ops");
    claims["email"] = email;
    return std::string(f.Read(reader, Token(f.signer, claims)).user);
  };
  CHECK(user("../ops") == "..%2fops");
  CHECK(user("..") == "%2e%2e");
  CHECK(user("a\nb") == "a%0ab");
  CHECK(user("Jürgen Groß") == "jürgen groß");
  CHECK(user(std::string(63, 'a') + "ü") != user(std::string(63, 'a') + "ö"));
}

TEST_CASE("many tokens do not make the memory grow without end") {
  Fixture f;
  JwtReader reader = f.Reader();
  const std::string first = Token(f.signer, Fixture::Claims("ops"));
  const auto times = static_cast<int>(JwtReader::kRememberedMax / 2) + 1;
  for (int i = 0; i < times; ++i) {  // the same token under other hashes, so that only one has to be signed
    REQUIRE(reader.Read(first, crypto::Sha256Of(std::to_string(i)), f.snapshot, kNowMs).error == AuthError::kNone);
  }
  CHECK(reader.remembered() <= JwtReader::kRememberedMax);
  CHECK(f.Read(reader, first).error == AuthError::kNone);
}

TEST_CASE("an API key that looks like a token stays an API key, and tokens are unknown keys where they are off") {
  Fixture f;
  JwtReader reader = f.Reader();
  const std::string token = Token(f.signer, Fixture::Claims("ops"));
  http::Head head;
  const std::string bearer = "Bearer " + token;
  head.headers[head.header_count++] = {"authorization", bearer, http::HeaderId::kAuthorization};
  crypto::Sha256 sha256;
  CHECK(Authenticate(head, f.snapshot, sha256, kNowMs).error == AuthError::kUnknown);
  CHECK(Authenticate(head, f.snapshot, sha256, kNowMs, &reader).error == AuthError::kNone);
  const model::SecretHash hash = crypto::Sha256Of(token);
  auto shard = std::make_shared<model::KeyShard>();
  shard->emplace(hash, model::KeySecret{hash, 0, KeyNamed("imported")});
  f.snapshot.key_shards[hash[0]] = shard;
  CHECK(Authenticate(head, f.snapshot, sha256, kNowMs, &reader).secret->key->name == "imported");
}

}  // namespace
}  // namespace aurora::policy
