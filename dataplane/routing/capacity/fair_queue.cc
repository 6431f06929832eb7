#include "dataplane/routing/capacity/fair_queue.h"

#include <algorithm>
#include <functional>

namespace aurora::capacity {

template <class Inner>
auto FairQueue::Turns<Inner>::Add(uint64_t id, double work) -> Share& {
  Share& share = shares[id];
  if (share.size++ == 0) {
    share.served = std::max(share.served, clock);
    share.work = 0;
  }
  share.work += work;
  return share;
}

template <class Inner>
void FairQueue::Turns<Inner>::Remove(uint64_t id, double work, bool served) {
  Share& own = shares[id];
  if (served) {
    // The clock advances even if every request comes from a new flow, or those would starve the older ones.
    double weights = 0;
    for (const auto& [other, share] : shares) {
      weights += share.size > 0 || share.served > clock ? share.weight : 0;
    }
    clock = std::max(clock + work / weights, own.served);
    own.served += work / own.weight;
  }
  own.work -= work;
  --own.size;
  std::erase_if(shares, [this](const auto& each) { return each.second.size == 0 && each.second.served <= clock; });
}

template <class Inner>
const Inner& FairQueue::Turns<Inner>::Next() const {
  const auto rank = [](const auto& each) { return std::pair(each.second.size == 0, each.second.served); };
  return std::ranges::min_element(shares, {}, rank)->second.inner;
}

template <class Inner>
double FairQueue::Turns<Inner>::WorkUntil(uint64_t id, double weight, double work) const {
  double total = work;
  for (const auto& [other, share] : shares) {
    total += other == id ? 0 : std::min(share.work, work * share.weight / weight);
  }
  return total;
}

void FairQueue::Add(Waiter& waiter, double work) {
  auto& key = keys_.Add(waiter.flow().id, work);
  if (key.inner.weight != waiter.flow().weight) {
    key.weight = key.inner.weight = waiter.flow().weight;
  }
  const Line::value_type entry{{waiter.arrived, waiter.number}, {&waiter, work}};
  key.inner.people.Add(waiter.person, work).inner.insert(entry);
  all_.insert(entry);
}

void FairQueue::Remove(const Waiter& waiter, bool served) {
  const Line::key_type place{waiter.arrived, waiter.number};
  const double work = all_.extract(place).mapped().second;
  Turns<Line>& people = keys_.shares[waiter.flow().id].inner.people;
  people.shares[waiter.person].inner.erase(place);
  people.Remove(waiter.person, work, served);
  keys_.Remove(waiter.flow().id, work, served);
  if (all_.empty()) {
    keys_ = {};
  }
}

Waiter* FairQueue::Next() const {
  return all_.empty() ? nullptr : keys_.Next().people.Next().begin()->second.first;
}

double FairQueue::WorkAhead(const Waiter& waiter) const {
  const auto key = keys_.shares.find(waiter.flow().id);
  if (key == keys_.shares.end()) {
    return 0;
  }
  const Turns<Line>& people = key->second.inner.people;
  double own = 0;
  if (const auto person = people.shares.find(waiter.person); person != people.shares.end()) {
    for (const auto& [place, entry] : person->second.inner) {
      own += place.first <= waiter.arrived ? entry.second : 0;
    }
  }
  return keys_.WorkUntil(waiter.flow().id, key->second.weight, people.WorkUntil(waiter.person, 1, own));
}

std::vector<Flow> FairQueue::Flows() const {
  std::vector<Flow> flows;
  for (const auto& [id, key] : keys_.shares) {
    if (key.size > 0) {
      flows.push_back({id, key.inner.weight});
    }
  }
  std::ranges::stable_sort(flows, std::greater(), &Flow::weight);
  flows.resize(std::min(flows.size(), kReportedFlowsMax));
  return flows;
}

void FairQueue::SetWeights(std::span<const Flow> flows) {
  for (const Flow& flow : flows) {
    if (const auto key = keys_.shares.find(flow.id); key != keys_.shares.end()) {
      key->second.weight = flow.weight;
    }
  }
}

}  // namespace aurora::capacity
