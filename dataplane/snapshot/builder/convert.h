// Converts stored and configured policy into the Snapshot's types. It decrypts credentials and prepares header lines.
// Source: proto/aurora/v1/policy.proto, shared/config/provider.h. Thread: any; the only state is the slots that are
// passed in.
// Errors: InvalidArgument for bytes that do not parse or an invalid base URL; FailedPrecondition if a credential cannot
// be decrypted here (no or another encryption key). Messages never contain a secret.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "dataplane/base/types/facts.h"
#include "dataplane/base/types/snapshot.h"
#include "dataplane/routing/mcp/servers.h"
#include "dataplane/snapshot/builder/slots.h"
#include "shared/config/provider.h"
#include "shared/crypto/seal.h"

namespace aurora::v1 {
class PricingSpec;
class ProviderTimeouts;
}

namespace aurora::snapshot {

struct KeyAndSecrets {
  std::shared_ptr<model::AuthKey> key;  // may change until a snapshot with it is published
  std::vector<model::KeySecret> secrets;
  std::vector<model::KeySecret> replaced = {};  // by rotations; they have ended
};

// `resolved` is an aurora.v1.AuthKeyResolved.
absl::StatusOr<KeyAndSecrets> ConvertAuthKey(std::string_view id, std::string_view resolved);

// `spec` is an aurora.v1.ProviderSpec; a disabled provider gives NotFound.
absl::StatusOr<model::Provider> ConvertProvider(std::string_view spec,
                                                const crypto::SealKeys& keys, Slots& slots);
absl::StatusOr<model::Provider> ConvertProvider(const config::ProviderConfig& config, Slots& slots);

// Fills in where the provider is, and its Host line.
absl::Status SetUrl(std::string_view base_url, model::Provider& p);

struct RegisteredModel {
  std::string provider;
  model::Model model;  // provider_index and slot are not set; `facts` has what the operator registered
  std::vector<std::string> capability_overrides;
};
absl::StatusOr<RegisteredModel> ConvertModel(std::string_view spec);
// Puts the latest token of the credential's account in force; "": there is none yet.
void UseToken(std::string_view token, const model::Provider& provider, model::Credential& credential);
// Leaves out the targets that only nodes of other regions use, and names those regions in `elsewhere`.
absl::StatusOr<model::Alias> ConvertAlias(std::string_view spec, std::string_view region, std::string* elsewhere);
// NotFound: the team has no model rules.
absl::StatusOr<model::TeamRules> ConvertTeamRules(std::string_view spec);
bool IsDisabledProvider(std::string_view spec);
absl::StatusOr<model::Override> ConvertOverride(std::string_view spec);
// A disabled one gives NotFound.
absl::StatusOr<model::Capacity> ConvertCapacity(std::string_view spec);
struct SelectorPrice {
  std::string selector;
  model::Price price;
};
// convert_price.cc
absl::StatusOr<SelectorPrice> ConvertPrice(std::string_view spec);
model::Price ConvertPrice(const v1::PricingSpec& spec);

model::Timeouts TimeoutsOf(const v1::ProviderTimeouts& t);

// convert_mcp.cc. A disabled server gives NotFound. One that cannot be called has a Server::problem.
absl::StatusOr<mcp::Server> ConvertMcpServer(std::string_view spec, const crypto::SealKeys& keys, Slots& slots);
// For Catalog::session_keys. Without an encryption key they are random, and so only this process has them.
std::shared_ptr<const crypto::SealKeys> SessionKeysOf(const crypto::SealKeys& keys);

// The server at a guardrail's URL. Its connections count as those of a provider "webhook/NAME".
absl::StatusOr<model::Provider> ConvertWebhook(std::string_view guardrail, std::string_view url, bool public_only,
                                               Slots& slots);

// The region that Amazon's signatures name; "": it is not known.
std::string RegionOf(const model::Provider& p);

}  // namespace aurora::snapshot
