// NodeTable: one record for each node, and the shuffled list that the failure detector goes through (SWIM 4.3;
// memberlist state.go).
//
// A record is *listed* while its node is alive, suspected or recently dead. Gossip and probes choose from the listed
// records, and their number is the "n" in every formula. Records of nodes that died or left earlier are *graves*. They
// are kept so that an old message cannot make the node alive again, and so that its address can be contacted again.
// Thread: owner's. Bounds: max_members records in total. Always: the stored incarnation of a record never falls;
// pointers stay valid until the record is erased.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/gossip/wire/message.h"
#include "controlplane/gossip/swim/suspicion.h"
#include "shared/base/rng.h"
#include "shared/base/string_map.h"
#include "shared/base/time.h"

namespace aurora::membership {

struct Record {
  std::string name;
  gossipwire::Address address;
  std::string meta;
  gossipwire::Versions versions;
  uint32_t incarnation = 0;
  gossipwire::NodeState state = gossipwire::NodeState::kDead;
  bool guest = false;        // speaks the protocol but is no Aurora node
  // the old address did not answer the address check, so another address may take over the name
  bool address_free = false;
  bool listed = false;
  int tcp_only = 0;          // probes in a row that only TCP answered
  Instant changed;           // when `state` changed
  Instant reaccuse_after;    // no stronger suspicion is sent to the node before this time
  std::unique_ptr<Suspicion> suspicion;

  bool dead_or_left() const {
    return state == gossipwire::NodeState::kDead || state == gossipwire::NodeState::kLeft;
  }
};

class NodeTable {
 public:
  explicit NodeTable(size_t max_records) : max_records_(max_records) {}

  Record* Find(std::string_view name);
  const Record* Find(std::string_view name) const;
  // Null when the table is full and no grave can be erased.
  Record* Insert(std::string_view name, Instant now, Rng& rng);
  // Puts a record into the list, at a random place.
  void List(Record* record, Rng& rng);

  // The next record of the walk; null at the end of the list.
  Record* Next();
  // Begins a new walk. Removes nodes from the list that have been DEAD or LEFT for longer than `keep_listed`, and
  // shuffles the rest. Erases graves when their time is over, or at once if `keep_graves` is false. Appends the erased
  // names.
  void Wrap(Instant now, Duration keep_listed, bool keep_graves, Duration dead_memory, Duration left_memory, Rng& rng,
            std::vector<std::string>& erased);
  // Erases all but `keep` graves: those of leaves first, then the oldest. Appends the erased names.
  void TrimGraves(size_t keep, std::vector<std::string>& erased);

  size_t listed() const { return list_.size(); }
  Record* At(size_t i) { return list_[i]; }
  const Record* At(size_t i) const { return list_[i]; }
  size_t size() const { return by_name_.size(); }

  // Visits listed records, then graves. Unlike the order of a hash map, this order depends only on past events, so that
  // the simulator can replay it.
  template <class F>
  void ForEach(F&& f) const {
    for (const std::vector<Record*>* records : {&list_, &graves_}) {
      for (const Record* record : *records) {
        f(*record);
      }
    }
  }

 private:
  bool EvictOldestGrave();

  size_t max_records_;
  StringMap<std::unique_ptr<Record>> by_name_;
  std::vector<Record*> list_;
  std::vector<Record*> graves_;
  size_t walk_ = 0;
};

}  // namespace aurora::membership
