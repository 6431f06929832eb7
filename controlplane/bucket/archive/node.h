// The node as the keeper of the bucket sees it. controlplane/bucket/sources has the real parts.
// Thread: the keeper's; the calls block. Errors: Cancelled when the process stops.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "aurora/v1/bucket.pb.h"
#include "shared/base/time.h"

namespace aurora::bucket {

// The node's own copy of the records of one series.
class Source {
 public:
  virtual ~Source() = default;

  // Merges records from the bucket into the node.
  virtual absl::Status Merge(const v1::BucketRecords& records) = 0;
  // Makes Read continue with the records that `known` does not cover. An empty one covers nothing.
  virtual void Seek(const v1::BucketCoverage& known) = 0;
  // Adds a bounded number of records that it has not returned yet. Once there are no more, it returns what all
  // that it has returned covers.
  virtual absl::StatusOr<std::optional<v1::BucketCoverage>> Read(v1::BucketRecords& out) = 0;
  // Returns true if this leaf ends with records that no hub has confirmed.
  virtual bool HasUnconfirmed() const { return false; }
};

using Sources = std::array<Source*, 3>;  // by SeriesKind

struct View {
  std::string cluster_id;  // It is empty until the node has joined or continued the cluster.
  bool is_leaf = false;
  std::vector<v1::BucketHub> live_hubs;  // including this node
  std::vector<std::string> gossip_keys;
  bool has_hub = true;                   // It exchanges policy with a hub. Gossip may list a dead one for a minute.
  bool is_used = false;                  // The cluster has stored a write or served a request.
  std::vector<std::string> absent = {};  // the uids of the nodes that have failed or left
  v1::BucketCoverage own_feed = {};      // It covers all the policy that this node has now.
};

class Node {
 public:
  virtual ~Node() = default;

  virtual Instant Now() const = 0;
  virtual int64_t UnixMs() const = 0;

  virtual absl::StatusOr<View> Look() = 0;
  virtual void Meet(const v1::BucketHub& hub) = 0;
  // Lets this node continue the bucket's cluster with what it has loaded, without waiting for any other member.
  virtual void ContinueCluster() = 0;
  // Removes one of View::absent from the cluster.
  virtual void RemoveSilent(const std::string& node_uid) = 0;
  // Lets this leaf become a hub. Call it about each second while no hub responds or writes.
  virtual void OnClaimLapsed() = 0;
  // Calls the hubs, and returns true if any responds. Gossip needs seconds to suspect those that have lost their power.
  virtual bool ReachesHub() = 0;
  // Returns true if this node has a write that came through the API, or cannot tell.
  virtual bool HasApiWrite() = 0;
  // Moves the node's state aside, and starts it again as an empty node.
  virtual absl::Status Yield(const std::string& node_uid, const std::string& cluster_id) = 0;
  // Sets those fields that this node has values for, other than the cluster's id and the gossip keys.
  virtual void UpdateIdentity(v1::BucketIdentity& identity) = 0;

  // Adds the revocations and blocks that `known` does not cover and that are newer than the position `after` of the
  // node's feed. Returns the position that it has read up to.
  virtual absl::StatusOr<uint64_t> ReadRevocations(const v1::BucketCoverage& known, uint64_t after,
                                                   v1::BucketRecords& out) = 0;
  // Returns true once the data plane enforces all that was merged before the first such call.
  virtual absl::StatusOr<bool> EnforcesLoadedPolicy() = 0;

  virtual void Event(std::string_view severity, std::string_view type, const std::string& message) = 0;
};

}  // namespace aurora::bucket
