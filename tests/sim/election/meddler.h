// Meddler: a friend of the election core, for mutants of rules that no message and no driver could break. Thread: the
// simulator's.
#pragma once

#include <algorithm>
#include <utility>

#include "controlplane/cluster/election/election.h"

namespace aurora::election {

struct Meddler {
  static void NoBarrier(Election& e) { e.node_.lease.barrier_ = Instant(); }
  static void SetPromise(Election& e, Promise promise) { e.node_.lease.promise_ = promise; }
  static void ForgetVote(Durable& d) {
    d.voted_for.clear();
    d.term = 0;
  }
  static Instant LastRenew(const Election& e) { return e.node_.lease.renewed_at_; }
  // A leader that still waits for its barrier closes its gate, releases its lease and names a successor.
  static void ReleaseEarly(Election& e, Instant now, Outbox& out) {
    if (e.node_.role == Role::kLeader && now < e.node_.lease.barrier_) {
      e.leadership_.BeginClose(now, e.leadership_.BestTarget(now), out);
      e.Finish(now, out);
    }
  }
  static void ForgetWhenConfigTaken(Election& e, Instant now) { e.voters_.config_taken_at_ = now - kConfigStable * 2; }
  // Lets the leader believe that every voter has acknowledged.
  static void BelieveConfig(Election& e) {
    for (auto& [uid, peer] : e.node_.peers) {
      peer.config = e.node_.state().config.id;
    }
  }
  // The leader changes its predecessor's config without giving it its own term first.
  static void ChangeUnstamped(Election& e, Instant now) {
    Config& config = e.node_.disk.wanted_.config;
    if (e.node_.role != Role::kLeader || e.node_.lease.elected_at_ != now || config.slots.size() < 3) {
      return;
    }
    config.id = {e.node_.disk.durable().config.id.term, e.node_.disk.durable().config.id.version + 1};
    const auto other = std::find_if(config.slots.begin(), config.slots.end(),
                                    [&](const Slot& slot) { return slot.uid != e.node_.settings.uid; });
    config.slots.erase(other);
  }
  // Replaces a voter in a single step.
  static bool Swap(Election& e, Instant now, Outbox& out) {
    if (!e.voters_.MayChange(now).ok() || e.node_.state().config.slots.size() < 3) {
      return false;
    }
    for (const auto& [uid, peer] : e.node_.peers) {
      if (!peer.member || e.node_.state().config.FindNode(peer.node_id) != nullptr) {
        continue;
      }
      for (Slot& slot : e.node_.disk.wanted_.config.slots) {
        if (slot.uid != e.node_.settings.uid && !slot.uid.empty()) {
          slot = {.node_id = peer.node_id, .uid = uid, .leaving = false};
          ++e.node_.disk.Change().config.id.version;
          e.Finish(now, out);
          return true;
        }
      }
    }
    return false;
  }
};

}  // namespace aurora::election
