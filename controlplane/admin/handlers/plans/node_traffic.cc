#include "controlplane/admin/handlers/plans/node_traffic.h"

#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/recent/recent_traffic.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/peers/calls.h"
#include "controlplane/service/on_worker.h"

namespace aurora::admin {
namespace {

constexpr size_t kPeerTrafficBytesMax = size_t{900} << 10;  // A response between nodes has at most 1 MiB.
constexpr size_t kOwnTrafficBytesMax = size_t{12} << 20;
constexpr size_t kAllPeersTrafficBytesMax = size_t{24} << 20;
constexpr Duration kContextWindowsWithin = Duration::Seconds(3);

void DescribeOwnNode(const config::Config& config, v1::RecentTraffic& recent) {
  recent.set_region(config.cluster.region);
  recent.mutable_node()->set_id(config.cluster.node_id);
  recent.mutable_node()->set_priority(config.cluster.priority);
  for (const config::ProviderConfig& provider : config.providers) {
    recent.mutable_node()->add_providers(provider.name);
  }
}

// The former nodes of a region become one part, which has the providers of this node.
absl::Status AddFormerTraffic(const config::Config& config, const v1::RecentTrafficRequest& query,
                              traffic::FormerLog& log, NodeTraffic& all) {
  AURORA_ASSIGN_OR_RETURN(const std::set<std::string> regions, log.Regions(traffic::RecentIds(query)));
  for (const std::string& region : regions) {
    const auto scan = [&log, &region](sums::Interval ids, bool newest_first, schema::UsageVisitor visit) {
      return log.ScanRegion(region, ids, newest_first, visit);
    };
    AURORA_ASSIGN_OR_RETURN(v1::RecentTraffic recent, traffic::GroupRecentTraffic(scan, query));
    DescribeOwnNode(config, recent);
    recent.set_region(region);
    recent.mutable_node()->set_id("former nodes " + region);
    all.parts.push_back(recent.SerializeAsString());
  }
  return absl::OkStatus();
}

traffic::FormerScope ScopeBeside(const NodeTraffic& present) {
  traffic::FormerScope scope;
  for (const std::string& bytes : present.parts) {
    v1::RecentTraffic part;
    part.ParseFromString(bytes);
    scope.present[part.node().id()] = part.log_start_id();
  }
  return scope;
}

void CompleteFromBucket(const Deps& deps, const v1::RecentTrafficRequest& query, const NodeTraffic& present,
                        std::function<void(const NodeTraffic&)> done) {
  const auto all = std::make_shared<NodeTraffic>(present);
  const auto add = [&deps, query, all](traffic::FormerLog& log) {
    return AddFormerTraffic(*deps.config, query, log, *all);
  };
  const auto finish = [all, done = std::move(done)](const traffic::ArchivedNodes& archived) {
    if (!archived.problem.ok()) {
      all->unknown.push_back(absl::StrCat("the requests of former nodes: ", archived.problem.message()));
    }
    done(*all);
  };

  const auto read = [&deps, add, finish](absl::StatusOr<traffic::FormerScope> scope) {
    if (scope.ok()) {
      traffic::ReadFormerLogs(deps.former_logs, *std::move(scope), traffic::kReadForOutageWithin, add, finish);
    } else {
      finish({.problem = scope.status()});
    }
  };
  // The parts are large, so they are not decoded on the control loop.
  OnWorker<traffic::FormerScope>(deps.former_logs->executor(), read, [all] { return ScopeBeside(*all); });
}

// Awaits the part of this node and those of its peers.
class TrafficCollection {
 public:
  explicit TrafficCollection(std::function<void(const NodeTraffic&)> done) : done_(std::move(done)) {}

  // The second call reports.
  void Add(const std::vector<std::pair<std::string, absl::StatusOr<std::string>>>& parts) {
    std::unique_lock lock(mutex_);
    for (const auto& [node, part] : parts) {
      part.ok() ? traffic_.parts.push_back(*part)
                : traffic_.unknown.push_back(absl::StrCat("the requests of ", node, ": ", part.status().message()));
    }
    if (std::exchange(has_half_, true)) {
      lock.unlock();
      done_(traffic_);
    }
  }

 private:
  const std::function<void(const NodeTraffic&)> done_;
  std::mutex mutex_;
  bool has_half_ = false;
  NodeTraffic traffic_;
};

}  // namespace

void ReadOwnTraffic(const Deps& deps, traffic::Worker& reader, const v1::RecentTrafficRequest& query,
                    Reply<v1::RecentTraffic> reply) {
  OnWorker(reader, std::move(reply), [&deps, query]() -> absl::StatusOr<v1::RecentTraffic> {
    AURORA_ASSIGN_OR_RETURN(v1::RecentTraffic recent, traffic::ReadRecentTraffic(deps.traffic_path, query));
    DescribeOwnNode(*deps.config, recent);
    return recent;
  });
}

void CollectTraffic(const Deps& deps, traffic::Worker& reader, v1::RecentTrafficRequest query,
                    std::function<void(const NodeTraffic&)> done) {
  query.set_bytes_max(kOwnTrafficBytesMax);
  if (deps.former_logs != nullptr) {
    done = [&deps, query, done](const NodeTraffic& present) { CompleteFromBucket(deps, query, present, done); };
  }
  const auto collection = std::make_shared<TrafficCollection>(std::move(done));
  ReadOwnTraffic(deps, reader, query, [collection](const absl::StatusOr<v1::RecentTraffic>& own) {
    collection->Add({{"this node", own.ok() ? absl::StatusOr<std::string>(own->SerializeAsString()) : own.status()}});
  });
  if (deps.cluster == nullptr) {
    collection->Add({});
    return;
  }

  const auto add_peers = [collection](const PeerAnswers& responses) {
    std::vector<std::pair<std::string, absl::StatusOr<std::string>>> parts;
    size_t bytes = 0;
    for (const auto& [node_id, part] : responses) {
      bytes += part.ok() ? part->size() : 0;
      parts.emplace_back("node " + node_id,
                         bytes <= kAllPeersTrafficBytesMax ? part : ResourceExhausted("the others have sent too much"));
    }
    collection->Add(parts);
  };
  query.set_bytes_max(kPeerTrafficBytesMax);
  deps.cluster->CallNodes("", query.for_outage() ? peers::kTrafficOfHour : peers::kRecentTraffic, query, add_peers);
}

void AddContextWindows(const Deps& deps, const v1::ContextWindowsRequest& request, v1::RecentTrafficRequest& query) {
  v1::DataPlaneCall call;
  call.set_list_context_windows(request.SerializeAsString());
  const absl::StatusOr<std::string> bytes = traffic::CallDataPlane(*deps.config, call, kContextWindowsWithin);
  v1::ContextWindows windows;
  if (!bytes.ok() || !windows.ParseFromString(*bytes)) {
    return;
  }

  std::set<int64_t> sizes(query.rule_input_tokens().begin(), query.rule_input_tokens().end());
  // A node tells no more sizes apart, and those of the rules matter more.
  for (int i = 0; i < windows.tokens_size() && sizes.size() < UINT8_MAX; ++i) {
    sizes.insert(windows.tokens(i));
  }
  query.mutable_rule_input_tokens()->Assign(sizes.begin(), sizes.end());
}

}  // namespace aurora::admin
