#include "dataplane/guardrails/restored/table.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

namespace aurora::restored {
namespace {

bool IsValid(const Fingerprint& one) {
  constexpr size_t kEntityBytesMax = 128;
  return one.size >= kValueBytesMin && one.size <= kValueBytesMax && one.entity.size() <= kEntityBytesMax;
}

bool IsExpired(const Fingerprint& one, int64_t unix_s) {
  return one.used_unix_s <= unix_s - kExpireAfterS;
}

// Keeps one fingerprint of each value, and the most important first: a list of phone numbers displaces no password.
void Normalize(Fingerprints& all) {
  const auto rank = [](const Fingerprint& one) {
    return std::tuple(one.entity == "secret", one.used_unix_s, one.digest, std::string_view(one.entity));
  };
  std::ranges::sort(all, std::greater(), [&](const Fingerprint& one) { return std::pair(one.digest, rank(one)); });
  const auto same_value = [](const Fingerprint& a, const Fingerprint& b) { return a.digest == b.digest; };
  all.erase(std::unique(all.begin(), all.end(), same_value), all.end());

  std::ranges::sort(all, std::greater(), rank);
  all.resize(std::min(all.size(), kPerCallerMax));
  all.shrink_to_fit();
}

}  // namespace

std::shared_ptr<const Fingerprints> Table::Find(uint64_t caller) const {
  const auto found = callers_.find(caller);
  return found == callers_.end() ? nullptr : found->second.fingerprints;
}

void Table::Put(uint64_t caller, Fingerprints fingerprints) {
  if (const auto old = callers_.find(caller); old != callers_.end()) {
    if (*old->second.fingerprints == fingerprints) {
      return;
    }
    size_ -= old->second.fingerprints->size();
    changes_.erase(old->second.seq);
    callers_.erase(old);
  }

  ++seq_;
  if (!fingerprints.empty()) {
    size_ += fingerprints.size();
    changes_[seq_] = caller;
    callers_[caller] = {std::make_shared<const Fingerprints>(std::move(fingerprints)), seq_};
  }
}

void Table::Merge(const Fingerprints& fingerprints, int64_t unix_s) {
  std::map<uint64_t, Fingerprints> by_caller;
  for (const Fingerprint& one : fingerprints) {
    if (IsValid(one) && !IsExpired(one, unix_s)) {
      // A clock that is far ahead must not make a fingerprint permanent.
      by_caller[one.caller].emplace_back(one).used_unix_s = std::min(one.used_unix_s, unix_s + kRenewAfterS);
    }
  }

  for (auto& [caller, merged] : by_caller) {
    if (const auto known = Find(caller)) {
      merged.insert(merged.end(), known->begin(), known->end());
    }
    Normalize(merged);
    Put(caller, std::move(merged));
  }

  if (size_ > kTotalMax) {
    Shrink();
  }
}

// A client may name any number of people. So the API keys with the most fingerprints lose their idlest callers.
void Table::Shrink() {
  std::vector<std::pair<int64_t, uint64_t>> by_use;
  by_use.reserve(callers_.size());
  for (const auto& [caller, entry] : callers_) {
    by_use.emplace_back(std::ranges::max(*entry.fingerprints, {}, &Fingerprint::used_unix_s).used_unix_s, caller);
  }
  std::ranges::sort(by_use, std::greater());

  // The depth of a caller is how many fingerprints its key has, counting from the most recent caller down to this one.
  std::map<uint32_t, size_t> of_key;
  std::vector<std::pair<size_t, uint64_t>> by_depth;
  for (const auto& [used, caller] : by_use) {
    const auto own = Find(caller);
    by_depth.emplace_back(of_key[own->front().api_key] += own->size(), caller);
  }
  std::ranges::sort(by_depth);

  for (; size_ > kTotalMax - kTotalMax / 8; by_depth.pop_back()) {
    Put(by_depth.back().second, {});
  }
}

void Table::Expire(int64_t unix_s) {
  const auto is_expired = [unix_s](const Fingerprint& one) { return IsExpired(one, unix_s); };
  for (const auto& own : ChangesAfter(0, SIZE_MAX).callers) {
    if (std::ranges::any_of(*own, is_expired)) {
      Fingerprints kept = *own;
      std::erase_if(kept, is_expired);
      Put(own->front().caller, std::move(kept));
    }
  }
}

Table::Page Table::ChangesAfter(uint64_t seq, size_t enough) const {
  Page page{.callers = {}, .seq = seq};
  auto change = changes_.upper_bound(seq);
  for (size_t count = 0; change != changes_.end() && count < enough; ++change) {
    count += page.callers.emplace_back(Find(change->second))->size();
    page.seq = change->first;
  }
  page.more = change != changes_.end();
  return page;
}

}  // namespace aurora::restored
