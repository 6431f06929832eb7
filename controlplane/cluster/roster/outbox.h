// Outbox: the work that a call into the roster asks its driver to do. Carry it out in the order of the fields; Clear it
// to reuse it. Thread: the owner's. Bounds: a few events a call; the roster limits repeated ones.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/cluster/roster/founding.h"
#include "controlplane/cluster/roster/types.h"

namespace aurora::roster {

struct Event {
  enum class Kind : uint8_t {
    kNodeJoined,
    kNodeFailed,
    kNodeRecovered,
    kNodeLeft,
    kNodeForgotten,
    kNodeRemoved,
    kNodeSuperseded,
    kNodeDiskLost,
    kClusterFounded,
    kClusterJoined,
    kFoundingProposed,
    kForeignCluster,
    kProtocolVersion,
    kDuplicateNodeId,
    kLabelMismatch,
    kClusterFull,
    kUnproven,
    kClockSkew,
    kKeyDiffers,
    kRingDiffers,
    kModeDiffers,
    kPersistFailed,
  };
  Kind kind = Kind::kNodeJoined;
  bool warning = false;
  std::string node_id;
  std::string uid;
  std::string text;
};

// snake_case, as events are stored.
std::string_view Name(Event::Kind kind);

struct Outbox {
  // Store this record, then call OnFoundingStored with the result. Announce nothing of it before.
  std::optional<FoundingRecord> founding;
  // This node has joined or founded a cluster. Update gossip's meta and aurora.db.
  bool cluster_id_changed = false;
  // Replaces the stored record. Nothing waits for the write.
  std::optional<RosterRecord> roster;
  struct Close {
    std::string uid;
    Refuse reason = Refuse::kNone;
    std::string message;
  };
  std::vector<Close> closes;
  // The content of Heartbeat() has changed. Send it now, not at the next interval.
  bool heartbeat_changed = false;
  bool targets_changed = false;
  std::vector<Event> events;

  void Clear() { *this = Outbox(); }
};

}  // namespace aurora::roster
