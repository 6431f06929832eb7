// What nodes tell each other about providers' quotas and failures. Source: docs/internals/quota-sharing.md.
// Thread: values.
// Always: a lost report costs only accuracy. Claims and grants are repeated, and the provider repeats its 429.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "dataplane/routing/capacity/cost.h"
#include "dataplane/routing/health/outliers.h"
#include "dataplane/routing/health/placements.h"
#include "shared/base/time.h"

namespace aurora::capacity {

using NodeId = uint64_t;

inline constexpr Duration kReportEvery = Duration::Millis(100);
inline constexpr Duration kReportLasts = Duration::Seconds(2);
inline constexpr size_t kReportedFlowsMax = 64;

// How operators know a quota. A stated one has no model, and a learned one no capacity.
struct Label {
  std::string capacity;
  std::string provider;
  std::string credential;
  std::string model;
};

// What one node needs of one quota.
struct Claim {
  uint64_t quota = 0;
  NodeId node = 0;
  std::vector<Flow> flows = {};  // that wait; or the latest one, while a bucket is less than half full
  double use = 0;                // the fraction of the quota that it has recently taken
  double accepted = 0;           // Traffic::Recent
  int32_t concurrency = 0;       // of the quota; 0: no limit
  int32_t running = 0;
  int32_t waiting = 0;
  int64_t waiting_since_ms = 0;  // Unix time at which its queue last moved
  double debt = 0;               // of its buckets, in seconds of the whole quota
};

// What it gets.
struct Grant {
  uint64_t quota = 0;
  double share = 0;     // of the rates
  int32_t allowed = 0;  // running requests, if the claim has a concurrency
  double accepted_elsewhere = 0;
  std::vector<Flow> flows = {};               // each weight divided by the number of nodes on which the flow waits
  bool has_free_slot = false;                 // no node has been given it
  std::optional<double> debt_elsewhere = {};  // empty: the grant names none
};

// What 429s have shown. The times count from its sending.
struct Notice {
  uint64_t quota = 0;
  Label label = {};
  uint64_t version = 0;  // of the cooldown; the highest wins
  Duration cooldown = {};
  Duration next_probe = {};
  bool probing = false;
  bool confirmed = false;
  uint32_t failed_probes = 0;
  double rate = 0;  // requests per second after the latest cut; 0: none
  Duration rate_age = {};
  uint64_t suspect = 0;  // see Throttle::suspect
};

struct Report {
  bool has_news() const { return !notices.empty() || !results.empty() || !placements.empty(); }

  std::vector<Claim> claims = {};  // all of the sender and its leaves; they replace the earlier ones
  std::vector<Grant> grants = {};
  std::vector<Notice> notices = {};
  std::vector<health::Results> results = {};
  std::vector<health::Placement> placements = {};
};

inline constexpr NodeId kAllLeaves = 0;

struct Envelope {
  NodeId to = 0;
  Report report;
};

// As the control plane reports them each second.
struct Peers {
  NodeId self = 0;
  bool leaf = false;
  std::vector<NodeId> hubs = {};  // that are connected; of a leaf, the preferred one first
  uint32_t nodes = 1;             // that send requests to providers, this one included
};

}  // namespace aurora::capacity
