// What a leaf and its hub send about limits. The hub admits each request that a limit covers.
// Source: docs/internals/hubs.md#limits. Thread: values. Units: those of the limits. Bounds: kPartsMax, kRowsMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "dataplane/limits/ledger/holds.h"
#include "dataplane/limits/ledger/report.h"
#include "dataplane/limits/ledger/types.h"
#include "shared/base/time.h"

namespace aurora::remote {

using Ticket = uint64_t;  // one request of a leaf; 0: none

// A batch takes no further claim once it has this many parts, so that it fits a packet.
inline constexpr size_t kPartsMax = 2000;
inline constexpr size_t kRowsMax = 2000;  // of a TotalsPage

// As a hub: this node's own books. Requests that began on a leaf end there after it has become a hub.
inline constexpr quota::NodeId kOwnBooks = 0;

// What a request takes of one limit.
struct Part {
  quota::LimitId limit = 0;
  int64_t units = 0;
  int64_t counted = 0;  // what a hub has booked already, perhaps another one than the receiver
  int64_t max = 0;      // not 0: the limit is an instance of a default, so no policy names it
  quota::CostRange range = {};
  bool operator==(const Part&) const = default;
};

struct Claim {
  enum class Kind : uint8_t { kAdmit, kUpdate, kEnd };
  Ticket ticket = 0;
  Kind kind = Kind::kAdmit;
  std::vector<Part> parts;
  bool operator==(const Claim&) const = default;
};

// The response to Claim::Kind::kAdmit.
struct Grant {
  enum class Kind : uint8_t {
    kUnknownLimit,  // the hub's policy is behind the leaf's, or ahead of it
    kAdmitted,
    kExhausted,
    kUnconfirmed,
    kSetAside,
    kHeld,
    kNoHub,  // never sent: no hub has responded in time, and the leaf has no share
  };
  Ticket ticket = 0;
  Kind kind = Kind::kUnknownLimit;
  size_t position = 0;             // of the part that does not fit
  Duration retry_after = {};       // kUnconfirmed: how long the confirmations may take
  std::vector<int64_t> left = {};  // of each limit, over all nodes; below 0 only with an admitted estimate
  bool operator==(const Grant&) const = default;
};

// Totals of calendar limits. A page of the leaf also asks for the next page of the hub.
struct TotalsPage {
  quota::Life life = 0;             // the hub's; from a leaf: the one that `cursor` belongs to
  quota::TotalsCursor cursor = {};  // in the hub's totals
  bool complete = false;            // the sender has no further rows
  std::vector<quota::Total> rows = {};
  Duration cut_off_for = {};  // from a leaf: for how long it has had no hub
  bool operator==(const TotalsPage&) const = default;
};

// A batch's place in a Journal of its leaf.
struct Stamp {
  quota::LimitId journal = 0;  // It is also the id under which the ledger counts the journal's receipt.
  uint64_t sequence = 0;       // It is 0 if the batch changes no calendar count, or if the hub has written no receipt.
  quota::Life hub_life = 0;    // The journal belongs to this run of the hub. It is 0 before the first response.
  int64_t hub_s = 0;           // A response has the time of the hub's ledger, in Unix seconds.
  bool operator==(const Stamp&) const = default;
};

// A receipt names the last batch of a journal that the hub has processed, and whether it has counted all its claims.
inline constexpr quota::Window kReceiptWindow = quota::Window::kDay;
enum class Counted : uint8_t { kSome, kAll };
constexpr int64_t ReceiptFor(uint64_t sequence, Counted counted) {
  return static_cast<int64_t>(2 * sequence) + (counted == Counted::kAll ? 1 : 0);
}
constexpr uint64_t SequenceIn(int64_t receipt) {
  return static_cast<uint64_t>(receipt) / 2;
}

// A leaf sends one batch at a time, and the hub responds to each with the same number.
struct Batch {
  enum class Kind : uint8_t {
    kClaims,
    kFirstClaims,  // the hub forgets the earlier requests of this leaf; those that still run are claimed again
    kGrants,
    kUnknownLeaf,  // the hub has forgotten the leaf, and has ignored the claims
    kNotReady,     // the hub does not count yet, and has ignored the claims
  };
  Kind kind = Kind::kClaims;
  uint64_t number = 0;
  std::vector<Claim> claims = {};
  std::vector<Grant> grants = {};
  std::optional<TotalsPage> totals = std::nullopt;
  Stamp stamp = {};
  // By journal. A leaf asks for them with values of 0, and the hub returns what its ledger has.
  std::map<quota::LimitId, int64_t> receipts = {};

  bool from_leaf() const { return kind == Kind::kClaims || kind == Kind::kFirstClaims; }
  bool operator==(const Batch&) const = default;
};

}  // namespace aurora::remote
