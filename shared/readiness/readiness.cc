#include "shared/readiness/readiness.h"

#include "shared/base/check.h"

namespace aurora::readiness {
namespace {

constexpr std::string_view kLeftCluster =
    "unsynced: this node has left its cluster, so revocations do not wait for it; start its control plane. To serve "
    "the stored policy anyway, including keys that were revoked since, run: ";
constexpr std::string_view kClaimed =
    "unsynced: this node has just created a cluster, but another one remembers it as a member; `aurora-ctl status` "
    "shows how to rejoin";
constexpr std::string_view kLacksRevocations =
    "unsynced: aurora.db lacks revocations that could not be written; waiting for them from the control plane";
constexpr std::string_view kNotCaughtUp =
    "unsynced: the control plane has not caught up with the cluster since this node started; `aurora-ctl status` shows "
    "why";
constexpr std::string_view kUnstored =
    "stale: policy from other nodes cannot be written to aurora.db; the disk may be full, read-only or hanging";
constexpr std::string_view kLags =
    "lagging: another node is ready with newer policy, and this one cannot pass requests to it; `aurora-ctl status` "
    "shows why";
constexpr std::string_view kNoContact =
    "stale: no contact with any member for cluster.max_staleness, and cluster.stale_policy is refuse; or, on a leaf, "
    "with any hub for cluster.leaf_timeout, if that is set";

// Of the causes for which the policy is too old, only the most specific one is named.
void AddAgeOfPolicy(const Facts& facts, Reasons& reasons) {
  if (facts.sync == Sync::kStale) {
    reasons.Add(facts.unstored ? kUnstored : kNoContact);
  } else if (facts.sync == Sync::kUnsynced && !facts.awaits_bucket.empty()) {
    reasons.Add("bucket: ", facts.awaits_bucket);
  } else if (facts.sync == Sync::kUnsynced && facts.claimed) {
    reasons.Add(kClaimed);
  } else if (facts.sync == Sync::kUnsynced && facts.left_cluster) {
    reasons.Add(kLeftCluster, facts.override_command);
  } else if (facts.sync == Sync::kUnsynced) {
    reasons.Add(facts.lacks_revocations ? kLacksRevocations : kNotCaughtUp);
  } else if (facts.lags) {
    reasons.Add(kLags);
  }
}

}  // namespace

void Reasons::Add(std::string_view text, std::string_view ending) {
  if (!text.empty()) {
    AURORA_CHECK(count_ < reasons_.size());
    reasons_[count_++] = {text, ending};
  }
}

std::vector<std::string> Reasons::Texts() const {
  std::vector<std::string> texts;
  for (const Reason& reason : std::span(reasons_).first(count_)) {
    texts.emplace_back(reason.text).append(reason.ending);
  }
  return texts;
}

std::string_view Reasons::Join(std::span<char> buffer) const {
  size_t size = 0;
  const auto append = [&](std::string_view part) { size += part.copy(buffer.data() + size, buffer.size() - size); };

  for (const Reason& reason : std::span(reasons_).first(count_)) {
    append(size == 0 ? "" : "; ");
    append(reason.text);
    append(reason.ending);
  }
  return {buffer.data(), size};
}

Reasons Explain(const Facts& facts, Probe probe) {
  Reasons reasons;
  if (facts.frozen) {
    reasons.Add("frozen: the data plane has not responded for 3 s");
    return reasons;
  }
  if (facts.draining) {
    reasons.Add("draining: the process is shutting down");
  }
  if (facts.cordon_in_effect) {
    reasons.Add("cordoned: other nodes take the traffic until `aurora-ctl nodes uncordon`");
  }
  reasons.Add(facts.policy_problem);
  reasons.Add(facts.provider_problem);

  AddAgeOfPolicy(facts, reasons);

  if (facts.discovering) {
    reasons.Add("starting: discovering the providers' models");
  }
  if (!facts.counting) {
    reasons.Add("limits: waiting for the limit and budget counters of other nodes");
  }

  const bool lacks_lease = facts.needs_lease && !facts.holds_lease;
  if (probe == Probe::kActive && lacks_lease) {
    reasons.Add("passive: this node holds no lease");
  }
  if (probe == Probe::kPassive && !lacks_lease) {
    reasons.Add("active: this node may serve");
  }
  if (probe != Probe::kTraffic) {
    return reasons;
  }

  // A ready node may still be the wrong choice: traffic follows the lease if there is one, and otherwise the region.
  const Diversion diversion = facts.needs_lease ? Diversion::kNone : facts.diversion;
  if (lacks_lease && !facts.stands_in) {
    reasons.Add("passive: this node holds no lease and is no stand-in");
  } else if (diversion == Diversion::kPassiveRegion) {
    reasons.Add("passive_region: another region has the traffic; `aurora-ctl status` names it");
  } else if (diversion == Diversion::kNoProvider) {
    reasons.Add("no_provider: this region reaches no provider, and another region does");
  }
  return reasons;
}

}  // namespace aurora::readiness
