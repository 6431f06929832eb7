#include "controlplane/policy/kinds/mcp_server.h"

#include <algorithm>
#include <array>
#include <set>

#include "absl/strings/ascii.h"
#include "controlplane/policy/kinds/declared.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/rsa.h"
#include "shared/http/url.h"

namespace aurora::kinds {
namespace {

constexpr size_t kServerNameBytesMax = 48;

// Providers accept no other characters in the name of a tool, which begins with this one.
bool IsIdentifier(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; });
}

absl::Status CheckServerName(std::string_view field, std::string_view name) {
  const bool valid = IsIdentifier(name) && name.size() <= kServerNameBytesMax &&
                     name.find("__") == std::string_view::npos && !name.ends_with('_');
  return valid ? absl::OkStatus()
               : Bad(field, Quote(name) +
                                " is not allowed, want 1 to 48 of A-Z a-z 0-9 - _, without \"__\" and "
                                "without '_' at the end");
}

absl::Status CheckServerUrl(std::string_view field, const std::string& url) {
  AURORA_RETURN_IF_ERROR(CheckText(field, url, kUrlBytesMax));
  const auto parsed = http::ParseBaseUrl(url);
  return parsed.ok() ? absl::OkStatus() : Bad(field, Std(parsed.status().message()));
}

// No message repeats the query.
absl::Status CheckUrlAndQuery(const v1::McpServerSpec& spec) {
  constexpr size_t kQueryBytesMax = 8192;
  const std::string& query = spec.url_query().text();
  if (spec.url().ends_with('?') && query.empty()) {
    return Bad("url", "ends in '?', but url_query is empty; add the query or remove the '?'");
  }
  if (!IsRedacted(query) && (query.size() > kQueryBytesMax ||
                             std::ranges::any_of(query, [](char c) { return c <= ' ' || c > '~' || c == '#'; }))) {
    return Bad("url_query", "must have at most 8192 printable ASCII characters; write a space as %20 and # as %23");
  }
  return CheckServerUrl("url", spec.url().substr(0, spec.url().find('?')));
}

// The '?' stays in the stored URL.
void MoveQuery(v1::McpServerSpec& spec) {
  std::string& url = *spec.mutable_url();
  const size_t mark = url.find('?');
  if (mark == std::string::npos) {
    url += spec.has_url_query() && !url.empty() ? "?" : "";
  } else if (mark + 1 < url.size()) {
    spec.mutable_url_query()->set_text(url.substr(mark + 1));
    url.resize(mark + 1);
  }
}

absl::Status CheckCredential(const v1::McpServerSpec& spec) {
  constexpr std::array<std::string_view, 8> kOwnHeaders = {
      "host", "connection", "content-length", "content-type", "transfer-encoding", "accept", "upgrade", "expect"};
  const std::string header = absl::AsciiStrToLower(spec.header());
  if (!header.empty() && (!IsIdentifier(header) || header.size() > kNameBytesMax || header.starts_with("mcp-") ||
                          std::ranges::count(kOwnHeaders, header) > 0)) {
    return Bad("header", Quote(spec.header()) + " is not allowed, want a header for credentials, such as X-Api-Key");
  }
  if (spec.token_url().empty()) {
    return spec.client_id().empty() && spec.oauth_scope().empty()
               ? absl::OkStatus()
               : Bad("token_url", "is required with client_id or oauth_scope");
  }
  if (!header.empty()) {
    return Bad("header", "is not allowed with token_url: the access token is sent in Authorization");
  }
  if (spec.client_id().empty() || !spec.has_secret()) {
    return Bad(spec.client_id().empty() ? "client_id" : "secret", "is required with token_url");
  }
  return absl::OkStatus();
}

absl::Status CheckRelay(const v1::McpServerSpec& spec) {
  if (!spec.header().empty()) {
    return Bad("header", "is not allowed with as_person: the access token is sent in Authorization");
  }
  if (spec.token_url().empty() && spec.authorization_url().empty()) {
    if (spec.has_secret()) {
      return Bad("token_url", "is required with secret, so that the server cannot choose who gets the secret");
    }
  } else if (spec.token_url().empty() || spec.authorization_url().empty() || spec.client_id().empty()) {
    return Bad(spec.token_url().empty()   ? "token_url"
               : spec.client_id().empty() ? "client_id"
                                          : "authorization_url",
               "is required, because authorization_url, token_url and client_id belong together");
  } else {
    AURORA_RETURN_IF_ERROR(CheckText("authorization_url", spec.authorization_url(), kUrlBytesMax));
    AURORA_RETURN_IF_ERROR(CheckServerUrl("authorization_url", std::string(http::PathOf(spec.authorization_url()))));
  }
  return absl::OkStatus();
}

absl::Status CheckAsPerson(const v1::McpServerSpec& spec) {
  const std::string& mode = spec.as_person();
  const bool exchanges = mode == "exchange" || mode == "on_behalf_of";
  if (!spec.authorization_url().empty() && mode != "relay") {
    return Bad("authorization_url", "is allowed only with as_person: relay");
  }
  if (!spec.audience().empty() && mode != "exchange") {
    return Bad("audience", "is allowed only with as_person: exchange");
  }
  if (exchanges && spec.token_url().empty()) {
    return Bad("token_url", "is required with as_person: " + mode);
  }
  if (mode == "on_behalf_of" && spec.oauth_scope().empty()) {
    return Bad("oauth_scope", "is required with as_person: on_behalf_of, such as api://wiki/.default");
  }
  return absl::OkStatus();
}

absl::Status CheckPrivateKey(const v1::McpServerSpec& spec) {
  const std::string& text = spec.secret().text();
  if (crypto::IsPem(text) && (spec.as_person().empty() || !crypto::SignRs256(text, "test").has_value())) {
    return Bad("secret", "is PEM, which is allowed only with as_person, and as an RSA private key without a password");
  }
  return absl::OkStatus();
}

absl::Status CheckPins(const v1::McpServerSpec& spec) {
  for (int i = 0; i < spec.pins_size(); ++i) {
    const v1::McpPin& pin = spec.pins(i);
    if (crypto::HexDecode(pin.sha256()).value_or("").size() != 32) {
      return Bad(Indexed("pins", i) + ".sha256", Quote(pin.sha256()) + " is not a hash; allowed are 64 hex digits");
    }
  }
  return absl::OkStatus();
}

absl::Status CheckRenames(const v1::McpServerSpec& spec) {
  std::set<std::string_view> from;
  std::set<std::string_view> to;
  for (int i = 0; i < spec.renames_size(); ++i) {
    const v1::McpRename& rename = spec.renames(i);
    const std::string field = Indexed("renames", i);
    if (!IsIdentifier(rename.to()) || rename.to().size() > kNameBytesMax) {
      return Bad(field + ".to", Quote(rename.to()) + " is not allowed, want 1 to 128 of A-Z a-z 0-9 - _");
    }
    if (!from.insert(rename.tool()).second || !to.insert(rename.to()).second) {
      return Bad(field, Quote(rename.tool()) + " or " + Quote(rename.to()) + " is listed twice");
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status McpServerRules::Validate(const Spec& spec) {
  AURORA_RETURN_IF_ERROR(CheckServerName("name", spec.name()));
  if (spec.url().empty()) {
    return Bad("url", "is required, such as https://docs.example.com/mcp");
  }
  AURORA_RETURN_IF_ERROR(CheckUrlAndQuery(spec));
  AURORA_RETURN_IF_ERROR(CheckDeclared(spec));
  AURORA_RETURN_IF_ERROR(CheckAsPerson(spec));
  AURORA_RETURN_IF_ERROR(spec.as_person() == "relay" ? CheckRelay(spec) : CheckCredential(spec));
  AURORA_RETURN_IF_ERROR(CheckPrivateKey(spec));
  AURORA_RETURN_IF_ERROR(CheckPins(spec));
  return CheckRenames(spec);
}

absl::Status McpServerRules::Complete(std::string_view name, int64_t /*now_s*/, Spec* spec) {
  MoveQuery(*spec);
  spec->set_pinned(spec->pinned() || !spec->pins().empty());
  return name.empty() ? absl::OkStatus() : TakeName("name", name, spec->mutable_name());
}

absl::Status CheckToolPrefix(std::string_view field, std::string_view pattern) {
  AURORA_RETURN_IF_ERROR(pattern.empty() ? Bad(field, "is required") : CheckText(field, pattern, kNameBytesMax));
  const bool valid = pattern.find('*') >= pattern.size() - 1 && pattern.front() != ' ' && pattern.back() != ' ';
  return valid ? absl::OkStatus()
               : Bad(field, Quote(pattern) + " is not allowed, want a tool's name or a prefix and *");
}

absl::Status CheckToolPattern(std::string_view field, std::string_view value) {
  const size_t slash = value.find('/');
  if (value == "*") {
    return absl::OkStatus();
  }
  if (slash == std::string_view::npos) {
    return Bad(field, Quote(value) + " is not allowed, want server/tool, server/prefix*, server/* or *");
  }
  AURORA_RETURN_IF_ERROR(CheckServerName(field, value.substr(0, slash)));
  return CheckToolPrefix(field, value.substr(slash + 1));
}

}  // namespace aurora::kinds
