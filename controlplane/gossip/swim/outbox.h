// Outbox: the work that a call into the membership core asks its driver to do: datagrams, streams, events, and one
// number to store.
//
// The driver passes an Outbox, carries it out in order, and may reuse it (Clear keeps the capacity). Thread: the
// owner's. Bounds: one call adds at most a few datagrams for each member. The outbox holds no references into the core.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "controlplane/gossip/wire/message.h"

namespace aurora::membership {

using gossipwire::Address;
using gossipwire::Message;
using gossipwire::NodeState;

// One datagram: send the messages as one compound, or a single message without one. The sizes already fit the budget.
struct Datagram {
  Address to;
  std::vector<Message> messages;
};

// A TCP exchange to begin. Answer with Membership::OnStream under the same id in every case.
struct StreamRequest {
  enum class Kind : uint8_t { kPushPull, kPing };
  uint64_t id = 0;
  Kind kind = Kind::kPushPull;
  Address to;
  // for push/pull: the flag to send, together with Membership::LocalState(join) read when the stream is connected
  bool join = false;
  gossipwire::Ping ping;       // for kPing: the message to send; an ack with the same sequence is success
};

// Each event reports a change of state or a refusal. `node` is the member concerned.
struct Event {
  enum class Kind : uint8_t {
    kJoin,         // seen for the first time
    kRejoin,       // was dead or had left and is alive again, or has a new address
    kUpdate,       // meta or versions changed
    kSuspect,      // suspected; `detail` names the accuser
    kRefuted,      // was suspected and has answered
    kFailed,       // declared dead
    kLeave,        // left on its own account
    kSelfAccused,  // this node was suspected and answered with a higher incarnation
    kConflict,     // two nodes with the same name answer at different addresses
    kForeign,      // a peer of another cluster was refused
    kOneWayUdp,    // only TCP reaches this node
    kAlarm,        // ignored: a suspicion with an incarnation far above ours, or incompatible versions
    kLeft,         // the message that this node leaves was sent as often as planned
  };
  Kind kind = Kind::kJoin;
  std::string node;
  Address address;
  uint32_t incarnation = 0;
  bool guest = false;
  std::string detail;
  std::string meta = {};  // for kForeign and kConflict: that of the node at `address`, if it is known
  bool repeated = false;  // set by the driver: it has reported the same within the last minute
};

struct Outbox {
  std::vector<Datagram> datagrams;
  std::vector<StreamRequest> streams;
  std::vector<Event> events;
  // Store this on disk. Nothing waits for the write; losing it costs one refutation.
  std::optional<uint32_t> persist_incarnation;
  // Resolve one seed again and pass its addresses to Membership::Contact.
  bool wants_seed = false;

  void Clear() {
    datagrams.clear();
    streams.clear();
    events.clear();
    persist_incarnation.reset();
    wants_seed = false;
  }
};

}  // namespace aurora::membership
