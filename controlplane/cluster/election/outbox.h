// What the driver has to do after a call into the election. Source: ours. The order is gate, close, persist, messages.
// It is a safety rule: the word is cleared before a vote is written to disk. Thread: the owner's.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/cluster/election/messages.h"
#include "controlplane/cluster/election/types.h"

namespace aurora::election {

// The new word of the role page. Instant() is 0: the gate is closed.
struct Gate {
  Instant until;
  Term term = 0;
};

// Write this with fsync, then call OnPersisted(version) or OnPersistFailed(version). Versions ascend. A newer one
// includes all older ones, so only the newest has to be written.
struct Persist {
  uint64_t version = 0;
  Durable state;
};

struct Envelope {
  Uid to;
  Message message;
};

struct Event {
  enum class Kind : uint8_t {
    kElected,        // we lead a term and wait for its barrier
    kActive,         // the gate opened
    kLapsed,         // the lease ran out
    kStoodDown,      // we no longer lead; `detail` says why
    kReleased,       // we have closed our term and released its lease
    kNotReleased,    // the data plane did not acknowledge the close, so the promises run out
    kLeader,         // another node leads; `detail` is its uid
    kConfig,         // the voters changed
    kDiskFailed,     // a write failed or took too long; we neither vote nor campaign
    kRolledBack,     // a peer has an older copy of its disk; its uid no longer counts
    kTwoLeaders,     // two uids claim to lead one term; this must never happen
  };
  Kind kind = Kind::kElected;
  Term term = 0;
  std::string detail;
};

struct Outbox {
  std::optional<Gate> gate;
  // Comes with a closed gate. Call OnGateClosed with this number once every loop of the data plane has acknowledged the
  // close, or once its lock was found free after the word was cleared.
  std::optional<uint64_t> close;
  std::optional<Persist> persist;
  std::vector<Envelope> messages;
  std::vector<Event> events;

  void Clear() {
    gate.reset();
    close.reset();
    persist.reset();
    messages.clear();
    events.clear();
  }
};

}  // namespace aurora::election
