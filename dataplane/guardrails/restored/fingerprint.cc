#include "dataplane/guardrails/restored/fingerprint.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "shared/crypto/sha256.h"
#include "shared/crypto/siphash.h"

namespace aurora::restored {
namespace {

uint64_t KeyedHash(const std::array<uint64_t, 2>& key, std::string_view bytes) {
  crypto::SipHash128 hash(key);
  hash.Add(bytes.size());
  for (size_t at = 0; at < bytes.size(); at += sizeof(uint64_t)) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data() + at, std::min(sizeof word, bytes.size() - at));
    hash.Add(word);
  }
  return hash.Finish()[0];
}

}  // namespace

Caller::Caller(std::string_view cluster_key, std::string_view key_id, std::string_view user_path) {
  // The message of a placeholder begins with the id of a key, so no placeholder reveals a part of this hash.
  std::string message;
  for (const std::string_view part : {key_id, user_path}) {
    message.append(1, '\0').append(part);
  }
  std::array<uint64_t, 4> words = {};
  std::memcpy(words.data(), crypto::HmacSha256(cluster_key, message).data(), sizeof words);

  id_ = words[0];
  digest_key_ = {words[1], words[2]};
  multiplier_ = words[3] | 1;
  api_key_ = static_cast<uint32_t>(KeyedHash({}, key_id));
}

uint64_t Caller::DigestOf(std::string_view value) const {
  return KeyedHash(digest_key_, value);
}

uint16_t Caller::FrontAt(const char* bytes) const {
  uint32_t low = 0;
  uint16_t high = 0;
  static_assert(sizeof low + sizeof high == kValueBytesMin);
  std::memcpy(&low, bytes, sizeof low);
  std::memcpy(&high, bytes + sizeof low, sizeof high);
  return static_cast<uint16_t>(((uint64_t{high} << 32 | low) * multiplier_) >> 48);
}

Fingerprint Caller::FingerprintOf(std::string_view value, std::string_view entity, int64_t unix_s) const {
  return {.caller = id_,
          .api_key = api_key_,
          .digest = DigestOf(value),
          .front = FrontAt(value.data()),
          .size = static_cast<uint16_t>(value.size()),
          .entity = std::string(entity),
          .used_unix_s = unix_s};
}

Search::Search(const Caller& caller, const Fingerprints& known) : caller_(caller) {
  for (const Fingerprint& one : known) {
    sorted_.push_back(&one);
    fronts_[one.front] = true;
  }
  std::ranges::sort(sorted_, {}, [](const Fingerprint* one) { return std::pair(one->front, one->size); });
}

// Tokens of one vendor have the same front and size, so they share one digest of the text.
bool Search::CompareAt(std::string_view rest, std::vector<Hit>& hits) {
  std::string_view value;
  uint64_t digest = 0;
  const uint16_t front = caller_.FrontAt(rest.data());
  for (auto at = std::ranges::lower_bound(sorted_, front, {}, &Fingerprint::front); at != sorted_.end(); ++at) {
    const Fingerprint* const one = *at;
    if (one->front != front || one->size > rest.size()) {
      break;
    }
    if (one->size != value.size()) {
      value = rest.substr(0, one->size);
      digest = caller_.DigestOf(value);
      budget_ -= one->size;
    }

    --budget_;
    if (one->digest == digest && std::ranges::find(hits, one, &Hit::fingerprint) == hits.end()) {
      hits.push_back({one, value});
    }
  }
  return budget_ > 0;
}

bool Search::Find(std::string_view text, std::vector<Hit>& hits) {
  constexpr int64_t kHashedPerByte = 128;
  budget_ += kHashedPerByte * std::ssize(text);
  for (size_t at = 0; at + kValueBytesMin <= text.size(); ++at) {
    if (fronts_[caller_.FrontAt(text.data() + at)] && !CompareAt(text.substr(at), hits)) {
      return false;
    }
  }
  return true;
}

}  // namespace aurora::restored
