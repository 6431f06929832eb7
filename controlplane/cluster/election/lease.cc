#include "controlplane/cluster/election/lease.h"

#include <algorithm>
#include <vector>

namespace aurora::election {

void Lease::MakePromise(Instant until, Term term) {
  promise_.until = std::max(promise_.until, until);
  promise_.term = std::max(promise_.term, term);
}

void Lease::Release(Term term) {
  if (promise_.term <= term) {
    promise_ = {};
  }
}

void Lease::End(Term term) {
  ended_ = std::max(ended_, term);
}

void Lease::RaiseBarrier(Instant until) {
  barrier_ = std::max(barrier_, until);
}

void Lease::BeginTerm(Instant now) {
  elected_at_ = now;
  grants_.clear();
  word_ = Instant();
}

void Lease::Grant(const Uid& voter, Instant sent_at, Duration promised) {
  Instant& until = grants_[voter];
  until = std::max(until, sent_at + LeaseOf(std::min(length_, promised)));
}

Instant Lease::Until(const Config& config, const Uid& self) const {
  std::vector<Instant> until;
  for (const Uid& uid : config.Voters()) {
    const auto grant = grants_.find(uid);
    if (uid == self) {
      until.push_back(renewed_at_ + LeaseOf(length_));
    } else if (grant != grants_.end()) {
      until.push_back(grant->second);
    }
  }
  const size_t quorum = config.Quorum();
  if (until.size() < quorum) {
    return Instant();
  }
  std::sort(until.begin(), until.end(), std::greater<>());
  return until[quorum - 1];
}

bool Lease::Extend(Instant now, Instant until) {
  if (until <= now || until <= word_) {
    return false;
  }
  word_ = until;
  return true;
}

// A request that was checked under the word is written a little after it. So our own promise lasts longer than the
// word, as that of any other voter does.
void Lease::Close(Instant now, Term term) {
  const Instant owed = word_ + (length_ - LeaseOf(length_));
  if (word_ != Instant() && owed > now) {
    MakePromise(owed, term);
  }
  word_ = Instant();
}

}  // namespace aurora::election
