// Adapts parts of the node to the callbacks that the admin API takes. Thread: any. The parts must outlive the results.
#pragma once

#include <functional>
#include <string_view>
#include <utility>

#include "controlplane/admin/handlers/deps.h"
#include "controlplane/admin/handlers/token.h"
#include "controlplane/admin/oidc/issuer.h"
#include "controlplane/bucket/driver/service.h"
#include "controlplane/cluster/node/cluster.h"
#include "controlplane/cluster/policy_sync/propagation.h"
#include "controlplane/startup_policy/keeper.h"

namespace aurora::node {

inline admin::TokenCheck::Identify IdentifyBy(oidc::Issuer* issuer) {
  return issuer == nullptr ? admin::TokenCheck::Identify()
                           : [issuer](std::string_view token) { return issuer->Identify(token); };
}

// `bucket` may be null.
inline std::optional<startup_policy::Bucket> BucketBy(bucket::Service* bucket, const config::Config& config) {
  if (bucket == nullptr) {
    return std::nullopt;
  }
  return startup_policy::Bucket{
      .take_turn = std::bind_front(&bucket::Service::TakeTurn, bucket),
      .holds_claim = std::bind_front(&bucket::Service::HoldsClaim, bucket),
      .explain_wait = [&config](const std::string& reason) { return bucket::PublishAwaits(config, reason); }};
}

// `cluster` is null if clustering is off.
inline admin::Enforcement EnforcementBy(cluster::Cluster* cluster, sync::PropagationWatch* watch) {
  admin::Enforcement enforcement;
  enforcement.report = [cluster, watch](const admin::Enforcement::Written& row, Duration timeout,
                                        std::function<void(v1::Propagation)> done) {
    if (cluster != nullptr) {
      cluster->Report({row.kind, row.id}, timeout, std::move(done));
    } else {
      watch->Wait(row.seq, timeout, std::move(done));
    }
  };
  enforcement.here = [watch](uint64_t seq, Duration timeout, std::function<void()> done) {
    watch->Wait(seq, timeout, [done = std::move(done)](const v1::Propagation&) { done(); });
  };
  return enforcement;
}

}  // namespace aurora::node
