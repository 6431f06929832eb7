// BroadcastQueue: news waiting to be sent to members, at most one item for each node (memberlist's
// TransmitLimitedQueue; SWIM 4.1).
//
// Newer news about a node replaces older news. A packet takes first the item sent least often, then the largest that
// fits, then the newest. An item that was sent `limit` times is dropped.
// Thread: owner's. Bounds: one item for each known name. Sizes are bytes of payload; the caller's `overhead` adds the
// framing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/gossip/wire/message.h"
#include "shared/base/string_map.h"

namespace aurora::membership {

class BroadcastQueue {
 public:
  void Push(std::string_view node, gossipwire::Message message);
  void Erase(std::string_view node);
  // Appends messages of at most `budget` bytes in total. Each costs its size + `overhead`.
  void Take(size_t budget, size_t overhead, int limit, std::vector<gossipwire::Message>& out);

  bool empty() const { return order_.empty(); }
  size_t size() const { return order_.size(); }
  bool Contains(std::string_view node) const { return by_node_.contains(node); }
  void Clear();

 private:
  struct Rank {
    int told = 0;
    size_t size = 0;
    uint64_t id = 0;
  };
  struct Item {
    Rank rank;
    gossipwire::Message message;
    std::string node;
  };
  struct Order {
    bool operator()(const Rank& a, const Rank& b) const {
      if (a.told != b.told) {
        return a.told < b.told;
      }
      return a.size != b.size ? a.size > b.size : a.id > b.id;
    }
  };

  // the key copies the item's fields, so that a search does not touch the items
  using ByRank = std::map<Rank, Item*, Order>;

  StringMap<std::unique_ptr<Item>> by_node_;
  ByRank order_;
  std::vector<ByRank::node_type> taken_;  // buffer reused by Take
  uint64_t next_id_ = 0;
};

}  // namespace aurora::membership
