#include "dataplane/snapshot/cloud_auth/federation.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/time/time.h"
#include "dataplane/snapshot/cloud_auth/oauth.h"
#include "shared/base/status.h"
#include "shared/json/parse.h"

namespace aurora::accounts {
namespace {

Call PostTo(std::string url, std::string_view content_type, std::string body) {
  Call call;
  call.method = "POST";
  call.url = std::move(url);
  call.lines.append("Content-Type: ").append(content_type).append("\r\n");
  call.lines += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  call.body = std::move(body);
  call.remote = true;
  return call;
}

absl::StatusOr<Token> ExchangeAt(std::string url, std::string form, const IdentityTools& tools) {
  AURORA_ASSIGN_OR_RETURN(const std::string response,
                          tools.call(PostTo(std::move(url), "application/x-www-form-urlencoded", std::move(form))));
  return ParseToken(response);
}

nlohmann::json ObjectIn(const nlohmann::json& object, const char* name) {
  const auto at = object.find(name);
  return at != object.end() && at->is_object() ? *at : nlohmann::json::object();
}

// The platform replaces the token before it expires, so it is read for each exchange.
absl::StatusOr<std::string> SubjectToken(const nlohmann::json& source, const IdentityTools& tools) {
  Call call;
  call.url = TextOf(source, "url");
  const nlohmann::json headers = ObjectIn(source, "headers");
  for (const auto& header : headers.items()) {
    call.lines += header.key() + ": " + TextOf(headers, header.key().c_str()) + "\r\n";
  }
  const std::string path = TextOf(source, "file");
  AURORA_ASSIGN_OR_RETURN(std::string text, path.empty() ? tools.call(call) : tools.read(path));
  if (const nlohmann::json format = ObjectIn(source, "format"); TextOf(format, "type") == "json") {
    text = TextOf(ParseJson(text), TextOf(format, "subject_token_field_name").c_str());
  }
  absl::StripAsciiWhitespace(&text);
  if (text.empty()) {
    return InvalidArgument("the credential_source of the external_account has no token");
  }
  return text;
}

absl::StatusOr<Token> Impersonate(const std::string& url, const Token& federated, const IdentityTools& tools) {
  Call call = PostTo(url, "application/json", R"({"scope":[")" + std::string(kGoogleScope) + "\"]}");
  call.lines += "Authorization: Bearer " + federated.text + "\r\n";
  AURORA_ASSIGN_OR_RETURN(const std::string response, tools.call(call));
  const auto object = ParseJson(response);
  nlohmann::json token = {{"access_token", TextOf(object, "accessToken")}};
  absl::Time expiry;
  if (std::string error; absl::ParseTime(absl::RFC3339_full, TextOf(object, "expireTime"), &expiry, &error)) {
    token["expires_in"] = static_cast<double>(absl::ToUnixSeconds(expiry)) - static_cast<double>(tools.unix_s);
  }
  return ParseToken(token.dump());
}

}  // namespace

absl::StatusOr<Token> FetchWorkloadIdentity(const model::TokenAccount& account, const IdentityTools& tools) {
  const std::string tenant = tools.variable("AZURE_TENANT_ID");
  const std::string client = tools.variable("AZURE_CLIENT_ID");
  const std::string path = tools.variable("AZURE_FEDERATED_TOKEN_FILE");
  if (tenant.empty() || client.empty() || path.empty()) {
    return InvalidArgument(
        "workload-identity needs the variables AZURE_TENANT_ID, AZURE_CLIENT_ID and AZURE_FEDERATED_TOKEN_FILE");
  }
  AURORA_ASSIGN_OR_RETURN(std::string assertion, tools.read(path));
  absl::StripAsciiWhitespace(&assertion);
  std::string form;
  AddField("grant_type", "client_credentials", form);
  AddField("client_id", client, form);
  AddField("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer", form);
  AddField("client_assertion", assertion, form);
  AddField("scope", kAzureScope, form);
  return ExchangeAt(account.url.empty() ? EntraTokenUrl(tools.variable("AZURE_AUTHORITY_HOST"), tenant) : account.url,
                    std::move(form), tools);
}

absl::Status CheckExternalAccount(std::string_view file) {
  const auto object = ParseJson(file);
  if (TextOf(object, "audience").empty() || TextOf(object, "subject_token_type").empty()) {
    return InvalidArgument("the external_account file must be JSON with audience and subject_token_type");
  }
  const nlohmann::json source = ObjectIn(object, "credential_source");
  if (source.contains("environment_id") || (TextOf(source, "file").empty() && TextOf(source, "url").empty())) {
    return InvalidArgument(
        "the credential_source of the external_account must have a file or a url; AWS, executable and certificate "
        "sources are not supported");
  }
  return absl::OkStatus();
}

absl::StatusOr<Token> FetchExternalAccount(const model::TokenAccount& account, const IdentityTools& tools) {
  const auto file = ParseJson(account.secret.Reveal());
  AURORA_ASSIGN_OR_RETURN(const std::string subject, SubjectToken(ObjectIn(file, "credential_source"), tools));
  std::string form;
  AddField("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange", form);
  AddField("audience", TextOf(file, "audience"), form);
  AddField("scope", kGoogleScope, form);
  AddField("requested_token_type", "urn:ietf:params:oauth:token-type:access_token", form);
  AddField("subject_token_type", TextOf(file, "subject_token_type"), form);
  AddField("subject_token", subject, form);
  const std::string url = account.url.empty() ? TextOf(file, "token_url") : account.url;
  AURORA_ASSIGN_OR_RETURN(Token federated,
                          ExchangeAt(url.empty() ? "https://sts.googleapis.com/v1/token" : url, form, tools));
  const std::string impersonation = TextOf(file, "service_account_impersonation_url");
  if (impersonation.empty()) {
    return federated;
  }
  return Impersonate(impersonation, federated, tools);
}

}  // namespace aurora::accounts
