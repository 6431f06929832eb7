// ProviderConfig: a provider configured on this node, from [providers.<name>] or the environment
// (shared/config/provider_variables.h).
// Thread: a value. Units: Duration. Always: base_url is set, http or https, without a trailing slash; name matches
// [a-z0-9][a-z0-9-]{0,62}.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "shared/base/time.h"
#include "shared/crypto/secret.h"
#include "shared/provider/types.h"

namespace aurora::config {

using ProviderType = provider::Type;

struct ProviderTimeouts {
  Duration connect = Duration::Seconds(5);
  Duration first_byte = Duration::Seconds(600);
  Duration idle = Duration::Seconds(600);
  Duration total = Duration::Seconds(1800);
};

struct ProviderResilience {
  int max_retries = 2;
  int breaker_failures = 5;  // 0 = the circuit breaker never opens
  Duration breaker_open = Duration::Seconds(10);
  Duration cooldown = Duration::Seconds(30);
  bool resend_unanswered = false;
};

struct ProviderConfig {
  std::string name;
  ProviderType type = ProviderType::kOpenAi;
  std::string base_url;
  crypto::Secret api_key;  // empty = no key is sent
  bool bearer = false;     // api_key is sent as Authorization: Bearer, whatever the type does with keys
  std::string organization;  // for OpenAI only, as is the project; both are sent with the key
  std::string project;       // for Vertex, too: Google's
  std::vector<std::string> models;
  std::vector<std::string> capability_overrides;  // "NAME=VALUE"
  std::vector<std::string> forward_headers;       // a final '*' matches any ending
  std::string api_version;  // for Azure only
  std::string region;       // for Bedrock and Vertex only
  std::string token_url;    // "" = the account's own
  std::string role_arn;     // for Bedrock only
  std::string external_id;  // for role_arn only
  std::string ca_file;
  bool stamp = false;
  bool share_objects = false;
  bool deny_unowned_objects = false;
  bool client_credential = false;
  std::optional<bool> self_hosted;  // absent = by its type and its list of models
  ProviderTimeouts timeouts;
  ProviderResilience resilience;
  Duration queue = Duration::Seconds(10);
  bool pool = false;
  int address_concurrency = 0;  // 0 = no limit
  bool from_environment = false;  // at least one value came from the environment
};

}  // namespace aurora::config
