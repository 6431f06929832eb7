#include "controlplane/admin/services/handover.h"

#include <algorithm>
#include <utility>

#include "aurora/v1/kept.pb.h"
#include "controlplane/admin/usage/former_logs.h"
#include "shared/log/log.h"

namespace aurora::admin {
namespace {

bool AnyHasFetched(const peers::Responses& hubs) {
  return std::ranges::any_of(hubs, [](const auto& hub) { return hub.second.ok(); });
}

bool AnyIsUnfinished(const peers::Responses& hubs) {
  return std::ranges::any_of(hubs, [](const auto& hub) {
    return absl::IsDeadlineExceeded(hub.second.status()) || absl::IsResourceExhausted(hub.second.status());
  });
}

}  // namespace

void Handover::Start(peers::Dispatcher& calls) {
  calls.Handle(peers::kHandover, [this](const v1::HandoverRequest& request, const Reply<v1::HandoverResponse>& reply) {
    // A repricing ends with this call, and the next list must show its costs.
    if (deps_.former_logs != nullptr) {
      deps_.former_logs->OnBucketChanged();
    }

    usage_.Fetch(request.node_id(), [this, request, reply](const absl::Status& usage) {
      audit_.Fetch(request.node_id(), [usage, reply](const absl::Status& audit) {
        if (usage.ok() && audit.ok()) {
          reply(v1::HandoverResponse());
        } else {
          reply(usage.ok() ? audit : usage);
        }
      });
    });
  });
}

void Handover::Run(int attempts, std::function<void()> done) {
  auto finish = [this, attempts, done = std::move(done), leaf = deps_.IsLeaf()](const peers::Responses& hubs) {
    if (AnyHasFetched(hubs)) {
      done();
      return;
    }
    if (attempts > 1 && AnyIsUnfinished(hubs)) {
      Run(attempts - 1, done);
      return;
    }

    if (!deps_.config->storage.bucket_url.empty()) {
      log::Info("no other node has taken over the latest usage and audit entries; they go to the bucket");
    } else if (!hubs.empty()) {
      log::Warn("no other node has taken over the latest usage and audit entries; they stay on this disk",
                {{"node", hubs.front().first}, {"error", hubs.front().second.status()}});
    } else if (leaf) {
      log::Warn("no hub is left to take over the latest usage; it stays on this disk", {});
    }
    done();
  };

  v1::HandoverRequest request;
  request.set_node_id(deps_.config->cluster.node_id);
  deps_.cluster->CallGroup(peers::Group::kHubs, peers::kHandover, request, std::move(finish));
}

}  // namespace aurora::admin
