#include "dataplane/snapshot/cloud_auth/identity.h"

#include <map>
#include <vector>

#include "dataplane/snapshot/builder/builder.h"
#include "dataplane/snapshot/cloud_auth/token.h"
#include "shared/provider/identity.h"
#include "tests/support/test.h"

namespace aurora::snapshot {
namespace {

using accounts::Call;
using accounts::IdentityTools;
using accounts::Token;
using provider::TokenSource;

// A machine with these variables and files. It answers each URL with the text that stands for it.
struct Machine {
  std::map<std::string, std::string> variables;
  std::map<std::string, std::string> files;
  std::map<std::string, std::string> answers;
  std::vector<Call> calls;

  absl::StatusOr<Token> Fetch(TokenSource source, std::string_view credential, std::string url = "") {
    absl::StatusOr<accounts::ParsedAccount> parsed = accounts::ParseAccount(source, credential, "");
    if (!parsed.ok()) {
      return parsed.status();
    }
    model::TokenAccount& account = parsed->account;
    account.url = std::move(url);
    IdentityTools tools;
    tools.unix_s = 1'700'000'000;  // 2023-11-14T22:13:20Z
    tools.variable = [this](const char* name) { return variables[name]; };
    tools.read = [this](const std::string& path) -> absl::StatusOr<std::string> {
      return files.contains(path) ? absl::StatusOr<std::string>(files[path]) : NotFound(path);
    };
    tools.call = [this](const Call& call) -> absl::StatusOr<std::string> {
      calls.push_back(call);
      return answers.contains(call.url) ? absl::StatusOr<std::string>(answers[call.url]) : NotFound(call.url);
    };
    return accounts::FetchIdentity(account, tools);
  }
};

constexpr const char* kAnswer =
    R"({"AccessKeyId":"AKID","SecretAccessKey":"s/+","Token":"t==","Expiration":"2023-11-14T23:13:20Z"})";

}  // namespace

TEST_CASE("an instance's role is asked for with a session of its metadata service") {
  Machine machine;
  machine.variables["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://127.0.0.1:1/";
  machine.answers = {{"http://127.0.0.1:1/latest/api/token", "session"},
                     {"http://127.0.0.1:1/latest/meta-data/iam/security-credentials/", "role-a\n"},
                     {"http://127.0.0.1:1/latest/meta-data/iam/security-credentials/role-a", kAnswer}};
  const auto token = machine.Fetch(TokenSource::kAmazon, "instance");
  REQUIRE(token.ok());
  CHECK(token->text == "AKID:s/+:t==");
  CHECK(token->lives_s == 3600);
  REQUIRE(machine.calls.size() == 3);
  CHECK(machine.calls[0].method == "PUT");
  CHECK(machine.calls[2].lines == "X-aws-ec2-metadata-token: session\r\n");
}

TEST_CASE("a pod's identity comes from its own address, with the token of its file") {
  Machine machine;
  machine.variables["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/v1/credentials";
  machine.variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = "/token";
  machine.files["/token"] = "pod-token\n";
  machine.answers["http://127.0.0.1:1/v1/credentials"] = kAnswer;
  CHECK(machine.Fetch(TokenSource::kAmazon, "instance")->text == "AKID:s/+:t==");
  CHECK(machine.calls.at(0).lines == "Authorization: pod-token\r\n");
}

TEST_CASE("Azure's workload identity exchanges the pod's token") {
  Machine machine;
  CHECK(machine.Fetch(TokenSource::kEntra, "workload-identity").status().message().find("AZURE_TENANT_ID") !=
        std::string::npos);
  machine.variables = {{"AZURE_TENANT_ID", "tenant"},
                       {"AZURE_CLIENT_ID", "app"},
                       {"AZURE_FEDERATED_TOKEN_FILE", "/token"},
                       {"AZURE_AUTHORITY_HOST", "http://127.0.0.1:1/"}};
  machine.files["/token"] = "a.b+c\n";
  machine.answers["http://127.0.0.1:1/tenant/oauth2/v2.0/token"] = R"({"access_token":"entra","expires_in":3599})";
  const auto token = machine.Fetch(TokenSource::kEntra, "workload-identity");
  REQUIRE(token.ok());
  CHECK(token->text == "entra");
  CHECK(machine.calls.at(0).body.starts_with("grant_type=client_credentials&client_id=app&client_assertion_type="));
  CHECK(machine.calls[0].body.find("&client_assertion=a.b%2Bc&scope=") != std::string::npos);
}

TEST_CASE("Google's external_account exchanges the platform's token, and may impersonate a service account") {
  const std::string front = R"({"type":"external_account","audience":"pool","subject_token_type":"jwt",)"
                            R"("token_url":"http://127.0.0.1:1/sts",)";
  Machine machine;
  machine.files["/token"] = "from-file\n";
  machine.answers = {{"http://127.0.0.1:1/sts", R"({"access_token":"federated","expires_in":3600})"},
                     {"http://127.0.0.1:1/own", R"({"value":"from-url"})"},
                     {"http://127.0.0.1:1/iam", R"({"accessToken":"account","expireTime":"2023-11-14T22:43:20Z"})"}};
  const auto direct = machine.Fetch(TokenSource::kGoogle, front + R"("credential_source":{"file":"/token"}})");
  REQUIRE(direct.ok());
  CHECK(direct->text == "federated");
  CHECK(machine.calls.at(0).body.ends_with("&subject_token_type=jwt&subject_token=from-file"));

  const auto impersonated = machine.Fetch(
      TokenSource::kGoogle,
      front + R"("service_account_impersonation_url":"http://127.0.0.1:1/iam","credential_source":{"headers":)" +
          R"({"Metadata":"True"},"url":"http://127.0.0.1:1/own","format":{"type":"json",)" +
          R"("subject_token_field_name":"value"}}})");
  REQUIRE(impersonated.ok());
  CHECK(impersonated->text == "account");
  CHECK(impersonated->lives_s == 1800);
  CHECK(machine.calls.at(1).lines == "Metadata: True\r\n");
  CHECK(machine.calls.at(2).body.ends_with("&subject_token=from-url"));
  CHECK(machine.calls.at(3).lines.ends_with("Authorization: Bearer federated\r\n"));

  const auto program = machine.Fetch(TokenSource::kGoogle, front + R"("credential_source":{"executable":{}}})");
  CHECK(program.status().message().find("must have a file or a url") != std::string::npos);
}

TEST_CASE("a signed token assumes a role") {
  Machine machine;
  const auto fetch = [&] { return machine.Fetch(TokenSource::kAmazon, "web-identity", "http://127.0.0.1:1"); };
  CHECK(fetch().status().message() == "web-identity needs the variables AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE");
  machine.variables["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/r";
  machine.variables["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/jwt";
  machine.files["/jwt"] = "a.b.c\n";
  for (const std::string_view answer :
       {"<R><Credentials><AccessKeyId>AKID</AccessKeyId><SecretAccessKey>s</SecretAccessKey>"
        "<SessionToken>t</SessionToken><Expiration>2023-11-14T22:43:20Z</Expiration></Credentials></R>",
        R"({"AssumeRoleWithWebIdentityResponse":{"AssumeRoleWithWebIdentityResult":{"Credentials":)"
        R"({"AccessKeyId":"AKID","SecretAccessKey":"s","SessionToken":"t","Expiration":1.7000018E9}}}})"}) {
    machine.answers["http://127.0.0.1:1"] = answer;
    const auto token = fetch();
    REQUIRE(token.ok());
    CHECK(token->text == "AKID:s:t");
    CHECK(token->lives_s == 1800);
  }
  CHECK(machine.calls.at(0).body ==
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Aaws%3Aiam%3A%3A1%3Arole%2Fr"
        "&RoleSessionName=aurora&WebIdentityToken=a.b.c");
  machine.answers["http://127.0.0.1:1"] =
      "<AccessKeyId>A</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>2999-01-01T00:00:00Z</Expiration>";
  CHECK(fetch()->lives_s == 86'400);
  machine.answers["http://127.0.0.1:1"] = "<Error/>";
  CHECK(fetch().status().message() == "the response has no keys");
}

TEST_CASE("a profile is read from the credentials file, however an editor saved it") {
  Machine machine;
  machine.variables["HOME"] = "/home/a";
  machine.files["/home/a/.aws/credentials"] =
      "\xEF\xBB\xBF[default]\r\naws_access_key_id = D\r\naws_secret_access_key = d\r\n\r\n"
      "[ dev ]\r\nAWS_ACCESS_KEY_ID=AKID\r\naws_secret_access_key = s=/\r\n[sso]\r\nsso_session = x";
  CHECK(machine.Fetch(TokenSource::kAmazon, "profile:default")->text == "D:d");
  CHECK(machine.Fetch(TokenSource::kAmazon, "profile:dev")->text == "AKID:s=/");
  CHECK(machine.Fetch(TokenSource::kAmazon, "profile:sso").status().message() ==
        "profile [sso] in /home/a/.aws/credentials has no aws_access_key_id and aws_secret_access_key; other kinds of "
        "profiles are not read");
  CHECK(machine.Fetch(TokenSource::kAmazon, "profile:none").status().message() ==
        "/home/a/.aws/credentials has no profile [none]");
  machine.variables["AWS_SHARED_CREDENTIALS_FILE"] = "/other";
  CHECK(machine.Fetch(TokenSource::kAmazon, "profile:dev").status().message() == "/other");
  CHECK(machine.calls.empty());
}

TEST_CASE("a machine's account at Google gives tokens") {
  Machine machine;
  machine.variables["GCE_METADATA_HOST"] = "127.0.0.1:1";
  machine.answers["http://127.0.0.1:1/computeMetadata/v1/instance/service-accounts/default/token"] =
      R"({"access_token":"ya29.x","expires_in":3599,"token_type":"Bearer"})";
  const auto token = machine.Fetch(TokenSource::kGoogle, "instance");
  REQUIRE(token.ok());
  CHECK(token->text == "ya29.x");
  CHECK(machine.calls.at(0).lines == "Metadata-Flavor: Google\r\n");
}

TEST_CASE("the keys of an identity sign requests once they have come") {
  config::ProviderConfig config;
  config.name = "bedrock";
  config.type = provider::Type::kBedrock;
  config.api_key = crypto::Secret("profile:dev");
  config.base_url = "https://bedrock-runtime.eu-west-1.amazonaws.com";
  Builder builder({config}, crypto::Secret());
  const auto before = builder.Build(1, "1")->catalog;
  const model::Credential& credential = before->providers.at(0).credentials.at(0);
  REQUIRE(credential.account != nullptr);
  CHECK((credential.signer == nullptr && credential.header_lines.empty()));
  builder.SetToken(credential.account->key, "AKID:s:t");
  const auto after = builder.Build(1, "1")->catalog;
  CHECK(after->providers.at(0).credentials.at(0).signer != nullptr);
  builder.SetToken(credential.account->key, "AKID:s:t");
  CHECK(builder.Build(1, "1")->catalog == after);  // the same keys change nothing
}

}  // namespace aurora::snapshot
