#include "tools/aurora-ctl/traffic/log_pages.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "shared/protojson/typed.h"

namespace aurora::ctl {
namespace {

constexpr int kLogPageMax = 1000;

grpc::Status ReadSortedLog(Session& session, v1::ListUsageRequest request, int limit, v1::ListUsageResponse* all) {
  request.set_page_size(limit);
  grpc::Status status = session.Call(request, all);
  if (status.ok() && all->has_searched_back_to()) {
    session.err << "warning: the log is too long, so requests before "
                << protojson::FormatTime(all->searched_back_to().seconds(), 0)
                << " may be missing; give --since and --until\n";
  }
  return status;
}

}  // namespace

absl::Status SetRanking(const TrafficFlags& flags, int limit, v1::ListUsageRequest& request) {
  if (!flags.min_latency.empty()) {
    const std::optional<Duration> latency = config::ParseDuration(flags.min_latency);
    if (!latency.has_value()) {
      return InvalidArgument("--min-latency: " + config::Quoted(flags.min_latency) +
                             " is not allowed; want a duration such as 500ms or 30s");
    }
    request.set_min_latency_ms(latency->millis());
  }
  if (!flags.min_cost.empty()) {
    const absl::StatusOr<double> usd = protojson::ReadNumber(flags.min_cost);
    AURORA_RETURN_IF_ERROR(WithContext("--min-cost", usd.status()));
    request.set_min_cost_usd(*usd);
  }
  if (flags.sort.empty()) {
    return absl::OkStatus();
  }

  request.set_sort(flags.sort.starts_with('-') ? flags.sort : "-" + flags.sort);
  return limit <= kLogPageMax
             ? absl::OkStatus()
             : InvalidArgument("--limit: " + std::to_string(limit) + " is not allowed with --sort; give at most 1000");
}

grpc::Status ReadLog(Session& session, v1::ListUsageRequest request, int limit, v1::ListUsageResponse* all) {
  if (!request.sort().empty()) {
    return ReadSortedLog(session, std::move(request), limit, all);
  }
  constexpr int kProgressEveryMs = 1000;
  request.set_time_limit_ms(kProgressEveryMs);
  std::set<std::string> missing;
  do {
    request.set_page_size(std::min(kLogPageMax, limit - all->entries_size()));
    v1::ListUsageResponse page;
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    for (v1::UsageEntry& entry : *page.mutable_entries()) {
      if (all->entries_size() < limit) {
        *all->add_entries() = std::move(entry);
      }
    }
    for (const v1::NodePart& part : page.nodes()) {
      if (!part.trouble().empty() && missing.insert(part.node_id()).second) {
        *all->add_nodes() = part;
      }
    }
    if (page.has_searched_back_to()) {
      session.err << "searched back to " << protojson::FormatTime(page.searched_back_to().seconds(), 0) << ", "
                  << all->entries_size() << " found so far\n";
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty() && all->entries_size() < limit);
  return grpc::Status::OK;
}

void WarnOfMissing(Session& session, const google::protobuf::RepeatedPtrField<v1::NodePart>& nodes) {
  std::map<std::string, std::vector<std::string>> gone;  // An autoscaled cluster has many with the same reason.
  std::map<std::string, std::vector<const v1::NodePart*>> silent;  // So has one whose nodes keep no disks.
  for (const v1::NodePart& part : nodes) {
    if (part.gone()) {
      gone[part.trouble()].push_back(part.node_id());
    } else if (!part.trouble().empty()) {
      session.err << "warning: without node " << part.node_id() << ": " << part.trouble() << "\n";
    } else if (part.has_as_of()) {
      silent[part.silent()].push_back(&part);
    }
  }

  constexpr size_t kNamedMax = 3;
  for (const auto& [reason, parts] : silent) {
    for (size_t i = 0; i < std::min(parts.size(), kNamedMax); ++i) {
      session.err << "warning: node " << parts[i]->node_id() << " as of "
                  << protojson::FormatTime(parts[i]->as_of().seconds(), 0) << ", in whole hours: " << reason << "\n";
    }
    if (parts.size() > kNamedMax) {
      session.err << "warning: the same holds for " << parts.size() - kNamedMax << " more; -o json lists all nodes\n";
    }
  }
  for (const auto& [reason, ids] : gone) {
    session.err << "warning: without node" << (ids.size() > 1 ? "s " : " ") << absl::StrJoin(ids, ", ") << ": "
                << reason << "\n";
  }
}

}  // namespace aurora::ctl
