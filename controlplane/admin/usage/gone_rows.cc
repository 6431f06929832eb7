#include "controlplane/admin/usage/gone_rows.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/block_reads.h"
#include "controlplane/admin/usage/summary.h"
#include "shared/base/status.h"
#include "shared/protojson/protojson.h"

namespace aurora::traffic {
namespace {

// The last ids of a node's earliest and latest span.
struct SpanEnds {
  int64_t earliest = INT64_MAX;
  int64_t latest = 0;
};

void MarkGone(const std::string& reason, const ArchivedNodes& archived, v1::NodePart* part) {
  part->set_gone(archived.problem.ok());
  part->set_trouble(part->gone() ? reason
                                 : absl::StrCat(reason, ", and the bucket was not read: ", archived.problem.message()));
  part->set_error(part->trouble());
}

// Returns the id up to which the bucket has supplied the node's rows, or 0.
int64_t SuppliedUntil(const ArchivedNodes& archived, const std::string& node_id) {
  const auto node = archived.last_ids.find(node_id);
  const bool is_whole = archived.problem.ok() && !archived.damaged.contains(node_id);
  return is_whole && node != archived.last_ids.end() ? node->second : 0;
}

std::string WhyFormerIsMissing(const ArchivedNodes& archived, const std::string& node_id) {
  if (archived.damaged.contains(node_id)) {
    return "a part of its log is missing from the bucket, or cannot be decrypted";
  }
  return SuppliedUntil(archived, node_id) > 0 ? "lost before its last requests had reached the bucket"
                                              : "stopped or left the cluster";
}

void AddFormerNodes(const std::map<std::string, SpanEnds>& former, const ArchivedNodes& archived,
                    std::vector<v1::NodePart>* nodes) {
  std::vector<std::pair<int64_t, std::string>> latest;
  latest.reserve(former.size());
  for (const auto& [node_id, ends] : former) {
    latest.emplace_back(ends.latest, node_id);
  }
  std::ranges::sort(latest, std::greater());
  if (latest.size() > kGoneNodesNamedMax) {
    latest.resize(kGoneNodesNamedMax);
    latest.emplace_back(0, absl::StrCat("(", former.size() - kGoneNodesNamedMax, " more)"));
  }
  for (const auto& [last_id, node_id] : latest) {
    nodes->emplace_back().set_node_id(node_id);
    MarkGone(WhyFormerIsMissing(archived, node_id), archived, &nodes->back());
  }
}

}  // namespace

absl::Status NoteGoneRows(sqlite::Database& sums_db, sums::Interval ids, bool add_former,
                          std::vector<v1::NodePart>* nodes, const ArchivedNodes& archived) {
  if (ids.last <= ids.after) {
    return absl::OkStatus();
  }
  const std::string days = absl::StrCat("day BETWEEN ?1 AND ", ids.last / kDayUs);
  AURORA_ASSIGN_OR_RETURN(const std::vector<Block> blocks, FindBlocks(sums_db, days, ids.after / kDayUs));
  std::map<std::string, SpanEnds> served;
  for (const Block& block : blocks) {
    for (const v1::UsageSpan& span : block.header.spans()) {
      if (span.last_id() > ids.after && span.after_id() - block.header.longest_us() < ids.last) {
        SpanEnds& ends = served[span.source()];
        ends = {std::min(ends.earliest, span.last_id()), std::max(ends.latest, span.last_id())};
      }
    }
  }
  for (v1::NodePart& part : *nodes) {
    const auto node = served.extract(part.node_id());
    const int64_t supplied_until = SuppliedUntil(archived, part.node_id());
    const bool has_lost_rows = !node.empty() && node.mapped().earliest < MicrosOf(part.log_starts_at());
    if (part.trouble().empty() && has_lost_rows && supplied_until == 0) {
      MarkGone("its log no longer has the requests before " + protojson::FormatTime(part.log_starts_at().seconds(), 0),
               archived, &part);
    } else if (!part.trouble().empty() && !part.has_log_starts_at() && supplied_until > 0) {
      part.set_trouble(absl::StrCat(part.trouble(), "; the bucket has supplied its requests until ",
                                    protojson::FormatTime(supplied_until / kSecondUs, 0)));
      part.set_error(part.trouble());
    }
  }

  if (add_former) {
    std::erase_if(served, [&](const auto& node) {
      return SuppliedUntil(archived, node.first) >= std::min(node.second.latest, ids.last);
    });
    AddFormerNodes(served, archived, nodes);
  }
  return absl::OkStatus();
}

}  // namespace aurora::traffic
