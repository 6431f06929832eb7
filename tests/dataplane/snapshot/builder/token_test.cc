#include "dataplane/snapshot/cloud_auth/token.h"

#include "dataplane/snapshot/builder/builder.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

using accounts::ParseAccount;
using accounts::ParseToken;
using accounts::TokenForm;

constexpr std::string_view kAccount =
    R"({"type":"service_account","project_id":"p-1","client_email":"a@p-1.iam","private_key":"no key",)"
    R"("token_uri":"http://127.0.0.1:1/token"})";

config::ProviderConfig Configured(provider::Type type, std::string_view key) {
  config::ProviderConfig c;
  c.name = "it";
  c.type = type;
  c.api_key = crypto::Secret(key);
  c.region = type == provider::Type::kVertex ? "europe-west4" : "";
  c.base_url = type == provider::Type::kVertex ? "https://europe-west4-aiplatform.googleapis.com" : "https://r.test";
  return c;
}

TEST_CASE("an application's form holds its id and secret, encoded") {
  const auto parsed = ParseAccount(provider::TokenSource::kEntra, "tenant:app:s~e&c", "");
  REQUIRE(parsed.ok());
  CHECK(parsed->account.url == "https://login.microsoftonline.com/tenant/oauth2/v2.0/token");
  CHECK(*TokenForm(parsed->account, 0) ==
        "grant_type=client_credentials&client_id=app&client_secret=s~e%26c"
        "&scope=https%3A%2F%2Fcognitiveservices.azure.com%2F.default");
  CHECK(ParseAccount(provider::TokenSource::kEntra, "a:b:c", "http://127.0.0.1:2/t")->account.url ==
        "http://127.0.0.1:2/t");
}

TEST_CASE("a service account without what it needs is refused, without its secret") {
  const auto parsed = ParseAccount(provider::TokenSource::kGoogle, kAccount, "");
  REQUIRE(parsed.ok());
  CHECK(parsed->project == "p-1");
  CHECK(parsed->account.url == "http://127.0.0.1:1/token");
  const auto form = TokenForm(parsed->account, 0);
  CHECK(form.status().message() == "the service account's private_key is not an RSA key in PEM form");
  CHECK_FALSE(ParseAccount(provider::TokenSource::kGoogle, "{", "").ok());
  CHECK_FALSE(ParseAccount(provider::TokenSource::kGoogle, R"({"client_email":"a"})", "").ok());
}

TEST_CASE("a token that no header may carry is none") {
  CHECK(ParseToken(R"({"access_token":"ya29.x","expires_in":3599})")->lives_s == 3599);
  for (const std::string_view answer : {"", "[]", "{}", R"({"access_token":"a\r\nb"})", R"({"access_token":7})"}) {
    CHECK_FALSE(ParseToken(answer).ok());
  }
}

TEST_CASE("a token lives as long as its server says, in whatever form, and at most a day") {
  const auto lives = [](std::string_view rest) {
    return ParseToken(R"({"access_token":"t")" + std::string(rest) + "}")->lives_s;
  };
  CHECK(lives(R"(,"expires_in":"3599")") == 3599);
  CHECK(lives(R"(,"expires_in":1e300)") == 86'400);
  CHECK(lives(R"(,"expires_in":9223372036854775807)") == 86'400);
  CHECK(lives(R"(,"expires_in":-5)") == 0);
  CHECK(lives(R"(,"expires_in":"soon")") == 600);
  CHECK(lives("") == 600);
}

TEST_CASE("requests carry the latest token of their account, and Vertex's path the project") {
  Builder builder({Configured(provider::Type::kVertex, kAccount)}, crypto::Secret());
  const auto before = builder.Build(1, "1")->catalog;
  REQUIRE(before->providers.size() == 1);
  CHECK(before->providers[0].base_path == "/v1/projects/p-1/locations/europe-west4");
  const model::Credential& credential = before->providers[0].credentials.at(0);
  REQUIRE(credential.account != nullptr);
  CHECK(credential.header_lines.empty());
  builder.SetToken(credential.account->key, "ya29.x");
  const auto after = builder.Build(1, "1")->catalog;
  CHECK(after->providers[0].credentials.at(0).header_lines == "Authorization: Bearer ya29.x\r\n");
  CHECK(after->providers[0].credentials.at(0).slot == credential.slot);
  Builder azure({Configured(provider::Type::kAzure, "key"), Configured(provider::Type::kAzure, "t:a:s")},
                crypto::Secret());
  const auto both = azure.Build(1, "1")->catalog;
  CHECK(both->providers.at(0).credentials.at(0).header_lines == "api-key: key\r\n");
  CHECK(both->providers.at(1).credentials.at(0).account != nullptr);
}

}  // namespace
}  // namespace aurora::snapshot
