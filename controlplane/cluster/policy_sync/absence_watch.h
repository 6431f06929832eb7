// AbsenceWatch: which hubs have had no stream to this node for so long that wait=all names them without waiting.
// Source: docs/internals/change-path.md#the-response. Pure. Thread: one owner. Bounds: one entry for each member.
// Errors: none.
// Always: only an absence that this process has observed counts, so a restart starts the time again.
#pragma once

#include <map>
#include <span>
#include <string>
#include <utility>

#include "controlplane/policy/replication/frame.h"
#include "shared/base/time.h"

namespace aurora::sync {

class AbsenceWatch {
 public:
  explicit AbsenceWatch(Duration gone_after) : gone_after_(gone_after) {}

  // `absent`: all members without a stream.
  void Observe(Instant now, std::span<const replication::Member> absent) {
    const std::map<std::string, Instant> before = std::exchange(since_, {});
    for (const replication::Member& member : absent) {
      const auto known = before.find(member.uid);
      since_.emplace(member.uid, known == before.end() ? now : known->second);
    }
  }

  // It may be back for less time than lies between two observations.
  void OnBack(const std::string& uid) { since_.erase(uid); }

  bool IsGone(Instant now, const std::string& uid) const {
    const auto found = since_.find(uid);
    return found != since_.end() && now - found->second >= gone_after_;
  }

 private:
  Duration gone_after_;
  std::map<std::string, Instant> since_;
};

}  // namespace aurora::sync
