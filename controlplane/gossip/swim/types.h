// What the parts of Membership share: who this node is, and its counters. Thread: values.
#pragma once

#include <cstdint>
#include <string>

#include "controlplane/gossip/swim/node_table.h"
#include "controlplane/gossip/wire/message.h"

namespace aurora::membership {

struct Identity {
  std::string name;
  Address address;
  std::string meta;
  uint32_t start_incarnation = 1;  // made by StartIncarnation()
  gossipwire::Versions versions;
};

// Counters since the start, exported by the driver.
struct Stats {
  uint64_t probes = 0;
  uint64_t probes_failed = 0;
  uint64_t stalls = 0;
  uint64_t refutations = 0;
  // alive messages of an earlier life, or echoes; the sender is told if we hold a stronger suspicion
  uint64_t stale_alive = 0;
  uint64_t dropped_invalid = 0;  // empty names, invalid versions or incarnations, user messages
  uint64_t dropped_full = 0;     // dropped because a bound of Config was reached
};

}  // namespace aurora::membership
