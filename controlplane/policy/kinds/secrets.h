// The secrets of keys and admin tokens, of which rows hold hashes: how concurrent values of a row are united. Internal
// to controlplane/policy/kinds. Source: rule A5 (docs/internals/replication.md). Thread: stateless.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "aurora/v1/policy.pb.h"

namespace aurora::kinds {

inline bool Earlier(const google::protobuf::Timestamp& a, const google::protobuf::Timestamp& b) {
  return a.seconds() != b.seconds() ? a.seconds() < b.seconds() : a.nanos() < b.nanos();
}

// Takes over the earlier end.
template <class Spec>
void TakeEarlierExpiry(const Spec& other, Spec& spec) {
  if (other.has_expires_at() && (!spec.has_expires_at() || Earlier(other.expires_at(), spec.expires_at()))) {
    *spec.mutable_expires_at() = other.expires_at();
  }
}

// A rotation gives the old secret an end. An edit made at the same time did not know of that end and must not remove
// it.
template <class Spec>
void UniteSecrets(const Spec& other, Spec& spec) {
  for (const v1::KeySecret& s : other.secrets()) {
    const auto mine = std::find_if(spec.mutable_secrets()->begin(), spec.mutable_secrets()->end(),
                                   [&](const v1::KeySecret& known) { return known.sha256() == s.sha256(); });
    if (mine == spec.mutable_secrets()->end()) {
      *spec.add_secrets() = s;
    } else if (s.has_not_after() && (!mine->has_not_after() || Earlier(s.not_after(), mine->not_after()))) {
      *mine->mutable_not_after() = s.not_after();
    }
  }
  if constexpr (requires { spec.replaced_secrets(); }) {
    for (const v1::KeySecret& s : other.replaced_secrets()) {
      if (!std::ranges::contains(spec.replaced_secrets(), s.sha256(), &v1::KeySecret::sha256)) {
        *spec.add_replaced_secrets() = s;
      }
    }
  }
}

// Removes revoked secrets and sorts the others, so that the result does not depend on the order of the siblings.
template <class Spec>
void KeepWorkingSecrets(const std::set<std::string>& revoked, Spec& spec) {
  std::vector<v1::KeySecret> working;
  for (const v1::KeySecret& s : spec.secrets()) {
    if (!revoked.contains(s.sha256())) {
      working.push_back(s);
    }
  }
  std::sort(working.begin(), working.end(),
            [](const v1::KeySecret& a, const v1::KeySecret& b) { return a.sha256() < b.sha256(); });
  spec.clear_secrets();
  for (v1::KeySecret& s : working) {
    *spec.add_secrets() = std::move(s);
  }
}

}  // namespace aurora::kinds
