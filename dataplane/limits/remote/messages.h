// What a leaf and its hub send about limits. The hub admits each request that a limit covers.
// Source: docs/protocols/hubs.md#limits. Thread: values. Units: those of the limits. Bounds: kPartsMax, kRowsMax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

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
    kNoHub,  // never sent: no hub has responded in time, and the leaf has no share
  };
  Ticket ticket = 0;
  Kind kind = Kind::kUnknownLimit;
  size_t position = 0;             // of the part that does not fit
  Duration retry_after = {};       // kUnconfirmed: how long the confirmations may take
  std::vector<int64_t> left = {};  // of each limit, over all nodes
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

  bool from_leaf() const { return kind == Kind::kClaims || kind == Kind::kFirstClaims; }
  bool operator==(const Batch&) const = default;
};

}  // namespace aurora::remote
