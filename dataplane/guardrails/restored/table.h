// Table: the fingerprints that one node knows. Thread: one at a time; what it returns is immutable.
// Bounds: kPerCallerMax and kTotalMax. Errors: a fingerprint with impossible fields is ignored.
// Always: below kTotalMax, tables that have merged the same fingerprints are equal, whatever the order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "dataplane/guardrails/restored/fingerprint.h"

namespace aurora::restored {

// A fingerprint that is in use is renewed this often.
inline constexpr int64_t kRenewAfterS = 3600;
inline constexpr int64_t kExpireAfterS = int64_t{30} * 24 * 3600;
inline constexpr size_t kPerCallerMax = 256;
inline constexpr size_t kTotalMax = 131072;

class Table {
 public:
  struct Page {
    std::vector<std::shared_ptr<const Fingerprints>> callers;
    uint64_t seq = 0;  // The next page follows this change.
    bool more = false;
  };

  void Merge(const Fingerprints& fingerprints, int64_t unix_s);
  void Expire(int64_t unix_s);

  // Returns null if the caller has no fingerprints.
  std::shared_ptr<const Fingerprints> Find(uint64_t caller) const;
  // Returns all fingerprints of the callers that have changed after `seq`, until the page has `enough` of them.
  Page ChangesAfter(uint64_t seq, size_t enough) const;

  size_t size() const { return size_; }
  // It rises with every change.
  uint64_t seq() const { return seq_; }

 private:
  struct Entry {
    std::shared_ptr<const Fingerprints> fingerprints;
    uint64_t seq = 0;
  };

  void Put(uint64_t caller, Fingerprints fingerprints);
  void Shrink();

  std::map<uint64_t, Entry> callers_;
  std::map<uint64_t, uint64_t> changes_;  // Each caller, by the seq of its latest change.
  size_t size_ = 0;
  uint64_t seq_ = 0;
};

}  // namespace aurora::restored
