// Tokens that a client holds for a while and may bring to any node: MCP session ids and Realtime client secrets.
// They are encrypted with Catalog::session_keys, so no node stores them. Thread: stateless. Units: Unix seconds.
// Always: a token opens only for the purpose that it was made for, and only until it expires.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"
#include "shared/signin/sign_out.h"

namespace aurora::policy {

// The result is base64url. `purpose` is not in it; it names the kind of token and whom it is for.
std::string SealToken(const model::Catalog& catalog, std::string_view purpose, int64_t expires_s,
                      std::string_view content);
std::optional<std::string> OpenToken(const model::Catalog& catalog, std::string_view purpose, int64_t now_s,
                                     std::string_view token);

// Opens Realtime sessions in the name of an API key, and nothing else.
struct ClientSecret {
  static constexpr std::string_view kPrefix = "ek_aurora_";

  bool used = false;  // the request's credential is one
  model::SecretHash key{};
  std::string user_path;  // of the person
  std::string session;    // its settings, a JSON object

  int64_t token_ends_ms = INT64_MAX;  // of the JWT that asked for it
  signin::Session sign_in = {};       // the same
};
std::string SealClientSecret(const model::Catalog& catalog, const ClientSecret& secret, int64_t expires_s);
bool OpenClientSecret(const model::Catalog& catalog, std::string_view token, int64_t now_s, ClientSecret& secret);

}  // namespace aurora::policy
