// The policy for requests, as plain values. A Snapshot consists of them.
// Thread: immutable once the Snapshot is published.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/capacity.h"
#include "dataplane/base/types/counted_limit.h"
#include "dataplane/base/types/request_tags.h"
#include "dataplane/base/types/shared_flag.h"
#include "shared/aws/sigv4.h"
#include "shared/base/time.h"
#include "shared/crypto/secret.h"
#include "shared/provider/types.h"
#include "shared/provider/capabilities.h"

namespace aurora::model {

using provider::Dialect;
using ProviderType = provider::Type;

// A slot is a small number for a provider, credential or model. It stays the same while the process runs, and is the
// index of per-loop arrays (pools, breakers, metrics). So their state stays in place when the Snapshot changes
// (docs/internals/adr/0009-slots.md).
using Slot = uint32_t;
inline constexpr Slot kNoSlot = 0xffffffff;
// Of the servers that clients name by the addresses of files. kNoSlot - 1 is another node
// (dataplane/server/loop/failover.h).
inline constexpr Slot kFileSlot = kNoSlot - 2;

// What an access token is fetched with, for credentials that providers do not take themselves.
struct TokenAccount {
  std::string key;  // changes with everything below
  provider::TokenSource source = provider::TokenSource::kNone;
  std::string id;  // Google's client_email, or the application's client id
  crypto::Secret secret;
  std::string url;  // of the token server
  std::string scope;     // "": the one of `source`
  std::string resource;  // RFC 8707; "": none
  std::string role_arn;  // that Amazon's keys assume; "": none
  std::string external_id;  // that the role's trust policy requires; "": none
  bool identity = false;  // of the machine (shared/provider/identity.h); never true for a stored credential
  // Any thread sets it when a server rejects the token, which is then renewed early.
  std::shared_ptr<SharedFlag> rejected = std::make_shared<SharedFlag>();
};

struct Credential {
  std::string id;
  Slot slot = kNoSlot;
  uint32_t weight = 1;
  // The header lines that this credential adds, rendered once: "Authorization: Bearer …\r\n" (or x-api-key, api-key).
  std::string header_lines;
  std::shared_ptr<const aws::Signer> signer;  // null: requests are not signed
  // Not null: header_lines hold its latest token, and nothing before the first one has come.
  std::shared_ptr<const TokenAccount> account;
  const char* lasting_id = "";  // a copy of `id` that outlives the policy, as usage records do
};

struct Timeouts {
  Duration connect = Duration::Seconds(5);
  // A model that reasons may stay silent for minutes.
  Duration first_byte = Duration::Seconds(600);
  Duration idle = Duration::Seconds(600);
  Duration total = Duration::Seconds(1800);  // ends when a stream begins
};

struct Resilience {
  int max_retries = 2;
  int breaker_failures = 5;  // <= 0: the breaker never opens
  Duration breaker_open = Duration::Seconds(10);
  Duration cooldown = Duration::Seconds(30);
  bool resend_unanswered = false;  // although the provider may have executed the request
};

inline constexpr std::string_view kNotPublic = "a private address, and admin.allow_private_networks is false";
inline constexpr std::string_view kFileNotPublic = "a private address, and server.fetch_files allows none";

// nullopt = any, empty = none. Sorted for binary search.
using NameSet = std::optional<std::vector<std::string>>;

// Who runs a provider's models (docs/reference/pricing.md#self-hosted-models).
enum class Hosting : uint8_t {
  kByType,
  kVendor,
  kOwn,
  kUndecided,  // It may be the operator's own, and was free before the upgrade to 0.7.0. So it gets no estimates.
};

struct Provider {
  std::string name;
  Slot slot = kNoSlot;
  ProviderType type = ProviderType::kOpenAi;
  Dialect dialect = Dialect::kOpenAi;
  bool from_environment = false;
  bool public_only = false;  // connect only to public addresses, whatever the name resolves to
  bool stamp = false;
  bool share_objects = false;
  bool deny_unowned_objects = false;
  bool client_credential = false;  // it gets the client's Authorization header, and has no `credentials`
  bool tls = false;
  Hosting hosting = Hosting::kByType;
  std::string host;       // name or address to connect to
  uint16_t port = 0;
  std::string authority;  // value of the Host header
  std::string base_path;  // no trailing slash; "" or "/v1" or "/openai/v1"
  std::string api_version;
  std::string region;  // Amazon's; "" = the one that `host` names
  std::string role_arn;
  std::string external_id;
  std::string ca_file;
  std::vector<Credential> credentials;  // empty: the provider needs none (Ollama)
  std::vector<std::string> models;      // the configured list; if it is empty, the discovered models count
  NameSet listed_models = {};           // patterns of the models that clients see in lists
  std::vector<std::string> capability_overrides;
  Timeouts timeouts;
  Resilience resilience;
  Duration queue = Duration::Seconds(10);  // how long a request may wait for capacity
  bool pool = false;                       // each address of `host` is a server of its own
  uint32_t address_concurrency = 0;        // with `pool`; 0: no limit
  // "Host: …\r\n" and all other header lines that are the same for each request, without the credential.
  std::string constant_lines;
  std::vector<std::string> fixed_headers;  // the names of those among them that replace a client's
  // The headers of clients that it gets besides those of the allow list. A final '*' matches any ending.
  std::vector<std::string> forward_headers;

  bool self_hosted() const {
    return hosting == Hosting::kByType ? provider::InfoOf(type).self_hosted : hosting == Hosting::kOwn;
  }
  // Whether it takes a body in this protocol as it is.
  bool Speaks(Dialect protocol) const {
    return protocol == Dialect::kResponses ? dialect == Dialect::kChat && provider::InfoOf(type).responses
                                           : dialect == protocol;
  }
};

// The values are the weights in a queue.
enum class Priority : uint8_t { kLow = 1, kNormal = 4, kHigh = 16 };

// The providers and models that a key or a team may use.
struct ModelRules {
  NameSet allowed_providers;
  NameSet allowed_models;
  std::vector<std::string> denied_models;  // sorted; a denial takes precedence over allowed_models
};

// Which rule has rejected a request, as the end of a sentence about the key.
struct DenialReasons {
  std::string provider_not_allowed;
  std::string model_denied;
  std::string model_not_allowed;
};

struct TeamRules : ModelRules {
  DenialReasons reasons;
};

struct AuthKey : ModelRules {
  std::string id;
  std::string name;
  std::string user_path;
  std::string person_header;  // in lower case; "": no header names the person of a request
  std::string owner;          // the segment that its requests add to user_path; "": none, or the path ends in it
  uint64_t owner_hash = 0;    // as signin::Session::person; 0: it has no owner, or is shared
  uint64_t prompt_key = 0;    // It follows from the secret, and keys the hashes of prompts on all nodes.
  std::vector<std::string> tools;          // patterns of MCP tools
  RequestTags tags;
  CountedLimits counted;  // of this key alone; budgets are in Snapshot::shared_limits
  bool enabled = true;
  bool ended = false;
  bool provider_admin = false;  // may call a provider's account administration
  bool person_from_body = false;
  Priority priority = Priority::kNormal;
  int64_t expires_at_ms = 0;  // Unix ms; 0 = never

  bool MayHavePerson() const { return person_from_body || !person_header.empty() || owner_hash != 0; }
};

using SecretHash = std::array<uint8_t, 32>;

// One valid secret of a key.
struct KeySecret {
  SecretHash sha256{};
  int64_t not_after_ms = 0;  // Unix ms; 0 = valid as long as the key
  std::shared_ptr<const AuthKey> key;
};

struct Facts;  // dataplane/base/types/facts.h

// A model that a provider serves. It was registered by an operator or discovered.
struct Model {
  std::string id;           // the name that callers use, without the provider
  std::string upstream_id;  // the name that the provider uses
  std::string base_model;   // the name in the model catalog; "": upstream_id
  Slot slot = kNoSlot;      // of provider/id
  uint32_t provider_index = 0;
  std::string display_name;
  int64_t created_s = 0;
  int64_t output_max = 0;  // the largest answer in tokens; 0 = unknown
  bool enabled = true;
  bool registered = false;
  std::shared_ptr<const Facts> facts;  // null: the model catalog does not know it
  provider::Capabilities capabilities;
  uint32_t capacity = kNoCapacity;  // Catalog::FindCapacity
};

// When an alias's target is tried.
enum class TargetRole : uint8_t { kRegular, kSearch, kContextWindow, kContentPolicy };

// What an alias's target adds to requests that do not set it.
struct TargetDefaults {
  std::string reasoning_effort;  // "": none
  int64_t max_tokens = 0;        // 0: none
  std::string extra_body;        // a JSON object; "": none
  std::vector<std::string> drop_fields = {};  // paths of members that the provider does not receive

  bool operator==(const TargetDefaults&) const = default;
};

struct AliasTarget {
  std::string model;
  uint32_t weight = 1;
  uint32_t order = 0;
  TargetRole role = TargetRole::kRegular;
  Duration timeout = {};  // until the response begins; 0: the provider's
  std::optional<TargetDefaults> defaults = {};
  Duration first_token_timeout = {};         // of a stream, until its first content; 0: none
  Duration idle_timeout = {};                // 0: the provider's
  Duration hedge_after = {};                 // 0: never
  std::optional<Duration> spill_after = {};  // how long to wait for it before the next `order` is used
};

enum class Strategy : uint8_t { kWeighted, kLatency, kCost };  // v1::AliasStrategy

// Which requests a rule of an alias matches. Each part that is set must hold.
struct AliasCondition {
  std::string user_path;
  std::string tag;
  int64_t above_input_tokens = 0;
  std::string text;  // for people: "rule 2 (user path /emea)"; "": this is not a rule
};

// An alias, or one of its rules. A rule has the alias's name and settings, and targets of its own.
struct Alias {
  std::string name;
  std::vector<AliasTarget> targets;  // sorted by `role`, then by `order`
  Strategy strategy = Strategy::kWeighted;  // among targets of the same order
  bool auto_cache = false;                  // as in provider::Capabilities, for all targets
  std::optional<Duration> queue = {};       // instead of Provider::queue
  bool web_search = false;                  // a search beside functions is translated too
  AliasCondition condition = {};
  std::vector<Alias> rules = {};
  const Alias* pattern = nullptr;  // what this one was expanded from for one request (aliases.h)

  // The alias or rule as the catalog has it.
  const Alias& stored() const { return pattern == nullptr ? *this : *pattern; }
};

// An alias whose name ends in '*'.
struct AliasPattern {
  static constexpr uint32_t kNone = 0xffffffff;

  Alias alias;
  uint32_t shorter = kNone;  // the index of the longest other pattern that matches all that this one does
};

struct Override {
  std::string selector;
  bool enabled = true;
  std::optional<std::vector<std::string>> user_paths;
};

}  // namespace aurora::model
