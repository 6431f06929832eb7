#include "dataplane/guardrails/engine/secret_prints.h"

#include <memory>
#include <string>

#include "dataplane/guardrails/content/unescaper.h"
#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/engine/originals.h"
#include "shared/crypto/sha256.h"
#include "shared/http/url.h"

namespace aurora::guard {
namespace {

uint64_t FingerprintOfSecret(std::string_view cluster_key, std::string_view value) {
  const crypto::Digest digest = crypto::HmacSha256(cluster_key, std::string("found secret\n").append(value));
  uint64_t fingerprint = 0;
  for (const uint8_t byte : std::span(digest).first<sizeof fingerprint>()) {
    fingerprint = fingerprint << 8U | byte;
  }
  return fingerprint;
}

// The detector reports each line of a private key by itself, so that its layout stays.
bool ContinuesPrivateKey(std::string_view text, const detect::Found& earlier, const detect::Found& next) {
  constexpr std::string_view kRule = "private_key";
  constexpr size_t kGapBytesMax = 256;
  if (earlier.rule != kRule || next.rule != kRule || next.match != pii::Match::kYes) {
    return false;
  }
  const std::string_view gap = text.substr(earlier.end, next.begin - earlier.end);
  return gap.size() <= kGapBytesMax && !gap.contains("--");
}

// `visit` gets the value and the rule of each secret, until it returns false.
template <class Visit>
void ForEachSecret(std::string_view text, std::span<const detect::Found> matches, const Visit& visit) {
  std::string value;
  for (size_t i = 0; i < matches.size(); ++i) {
    const detect::Found& match = matches[i];
    if (match.match != pii::Match::kYes || match.entity != Originals::kSecret) {
      continue;
    }
    value += text.substr(match.begin, match.end - match.begin);
    if (i + 1 < matches.size() && ContinuesPrivateKey(text, match, matches[i + 1])) {
      continue;
    }
    // Programs differ in which characters they encode.
    if (std::string plain; match.rule == "url_password" && http::PercentDecode(value, plain)) {
      value = std::move(plain);
    }
    if (!visit(value, match.rule)) {
      return;
    }
    value.clear();
  }
}

}  // namespace

void SecretPrints::Add(const Guardrail& by, std::string_view text, std::span<const detect::Found> matches) {
  if (cluster_key_.empty() || found_.has_more) {
    return;
  }
  using Fate = model::FoundSecret::Fate;
  const Fate fate = in_fixed_text_ ? Fate::kLeftInPlace : by.monitor ? Fate::kMonitored : Fate::kHidden;
  ForEachSecret(text, matches, [&](std::string_view value, std::string_view rule) {
    found_.Add({FingerprintOfSecret(cluster_key_, value), std::string(rule), fate});
    return !found_.has_more;
  });
}

void SecretPrints::AddTo(model::UsageRecord& record) const {
  if (found_.list.empty()) {
    return;
  }
  auto all = std::make_shared<model::FoundSecrets>(record.secrets == nullptr ? found_ : *record.secrets);
  for (const model::FoundSecret& secret : found_.list) {
    all->Add(secret);
  }
  all->has_more = all->has_more || found_.has_more;
  all->key_name = key_name_;
  record.secrets = std::move(all);
}

std::vector<uint64_t> FingerprintsOfText(std::string_view cluster_key, std::string_view text) {
  const std::string decoded = Unescaper::Decoded(text);
  std::vector<detect::Found> matches;
  detect::Detector::Compile({.entities = {std::string(Originals::kSecret)}, .allow = {}, .patterns = {}})
      ->Find(decoded, 0, /*last=*/true, matches);

  // A password stands in a prompt as it is, in a URL, or in a JSON text.
  std::vector<uint64_t> fingerprints;
  std::string plain;
  for (const std::string& form :
       {std::string(text), http::PercentDecode(text, plain) ? plain : "", JsonEscaped(text)}) {
    fingerprints.push_back(FingerprintOfSecret(cluster_key, form));
  }
  ForEachSecret(decoded, matches, [&](std::string_view value, std::string_view /*rule*/) {
    fingerprints.push_back(FingerprintOfSecret(cluster_key, value));
    return true;
  });
  return fingerprints;
}

}  // namespace aurora::guard
