// SecretPrints: collects the fingerprints of the secrets in one request. Source: docs/reference/leaked-secrets.md.
// Thread: one at a time. Bounds: those of model::FoundSecrets.
// Always: a secret has the same fingerprint in all requests of a cluster, wherever it stands and whoever has sent it.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "dataplane/base/types/found_secrets.h"
#include "dataplane/base/types/usage_record.h"
#include "dataplane/guardrails/detect/detector.h"
#include "dataplane/guardrails/engine/guardrail.h"

namespace aurora::guard {

class SecretPrints {
 public:
  // Before this call it collects nothing, as for a response. The views must outlive it.
  void Begin(std::string_view cluster_key, std::string_view key_name) {
    cluster_key_ = cluster_key;
    key_name_ = key_name;
  }
  // Says whether the following texts are sent as they are, whatever is found in them.
  void set_in_fixed_text(bool in_fixed_text) { in_fixed_text_ = in_fixed_text; }

  // `matches`: what the guardrail's detector has found in the text.
  void Add(const Guardrail& by, std::string_view text, std::span<const detect::Found> matches);
  // Joins them with those of the request's other guardrails.
  void AddTo(model::UsageRecord& record) const;

  const model::FoundSecrets& found() const { return found_; }

 private:
  std::string_view cluster_key_;
  std::string_view key_name_;
  bool in_fixed_text_ = false;
  model::FoundSecrets found_;
};

// The fingerprints that a request with this text would leave, and that of the text itself as one secret.
std::vector<uint64_t> FingerprintsOfText(std::string_view cluster_key, std::string_view text);

}  // namespace aurora::guard
