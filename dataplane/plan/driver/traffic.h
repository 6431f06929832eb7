// Traffic: the recent requests that the nodes have sent for a plan or a rehearsal. Source: aurora.v1.RecentTraffic.
// Thread: one. Errors: InvalidArgument for a part that does not parse.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include <google/protobuf/arena.h>

#include "absl/status/status.h"
#include "aurora/v1/replay.pb.h"
#include "dataplane/plan/replay/timeline.h"
#include "dataplane/plan/replay/types.h"

namespace aurora::plan {

class Traffic {
 public:
  // `parts`: an encoded RecentTraffic for each node. `changed`: the ids of the changed keys.
  absl::Status Read(const google::protobuf::RepeatedPtrField<std::string>& parts, const StringSet& changed);

  // The groups of changed keys come first, and then the largest. They point into this object.
  const std::map<std::string, std::vector<Group>>& by_region() const { return by_region_; }
  // The parts, by Group::origin.
  const std::vector<const v1::RecentTraffic*>& origins() const { return origins_; }
  int64_t omitted() const { return omitted_; }
  // The shortest time that a node has read instead of the whole hour; 0: none has.
  int64_t read_seconds() const { return read_seconds_; }

 private:
  void AddTimelines(const v1::RecentTraffic& part);
  void SetPulses();
  void SetInheritedCaches();

  google::protobuf::Arena arena_;
  std::map<std::string, std::vector<Group>> by_region_;
  std::vector<const v1::RecentTraffic*> origins_;
  std::map<std::string_view, Pulse> pulses_;  // by requested model
  int64_t omitted_ = 0;
  int64_t read_seconds_ = 0;
};

// An effect on a fraction of one request is still an effect.
int64_t WholeRequests(double requests);

}  // namespace aurora::plan
