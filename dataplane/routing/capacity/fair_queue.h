// FairQueue: the requests that wait for one quota. Keys take turns by weight, the people of a key take equal turns, and
// a person's requests leave in the order of their arrival.
// Source: start-time fair queueing (Goyal, Vin and Cheng, 1996). Thread: pure; one at a time.
// Bounds: each call is linear in the flows. Always: a flow earns no credit by idling, and sheds no debt by it.
#pragma once

#include <map>
#include <span>
#include <utility>
#include <vector>

#include "dataplane/routing/capacity/messages.h"
#include "dataplane/routing/capacity/waiter.h"

namespace aurora::capacity {

class FairQueue {
 public:
  // `work`: the time that the whole quota needs for it, in seconds.
  void Add(Waiter& waiter, double work);
  // `served`: its work counts against its key and its person.
  void Remove(const Waiter& waiter, bool served);
  // Null: the queue is empty.
  Waiter* Next() const;
  // The work that would be served before this request, if no others arrive.
  double WorkAhead(const Waiter& waiter) const;

  // The heaviest ones.
  std::vector<Flow> Flows() const;
  // From a Grant.
  void SetWeights(std::span<const Flow> flows);
  // The requests, the oldest first.
  using Line = std::map<std::pair<Instant, uint64_t>, std::pair<Waiter*, double>>;
  const Line& all() const { return all_; }

 private:
  template <class Inner>
  struct Turns {
    struct Share {
      double served = 0;  // work per weight
      double weight = 1;
      double work = 0;  // that waits
      size_t size = 0;
      Inner inner;
    };
    Share& Add(uint64_t id, double work);
    void Remove(uint64_t id, double work, bool served);
    const Inner& Next() const;
    // What all shares get until this one has got `work`.
    double WorkUntil(uint64_t id, double weight, double work) const;

    std::map<uint64_t, Share> shares;
    double clock = 0;
  };
  struct Key {
    double weight = 0;  // before its division among the nodes
    Turns<Line> people;
  };

  Turns<Key> keys_;
  Line all_;
};

}  // namespace aurora::capacity
