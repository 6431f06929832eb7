#include "controlplane/startup_policy/agreement.h"

#include <algorithm>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace aurora::startup_policy {
namespace {

bool HasFile(const NodeFile& node) {
  return !node.version.empty();
}

bool RunsOlderRelease(const NodeFile& node) {
  return node.response == NodeFile::Response::kOlderRelease;
}

// Only a node with the file has its documents and secrets, so the holder of the claim may have to leave it to another.
// Without a holder, these nodes may be the side of a partition that the bucket does not hear.
const NodeFile* DeciderAmong(const std::vector<NodeFile>& nodes) {
  const auto holder = std::ranges::find_if(nodes, &NodeFile::holds_claim);
  if (holder == nodes.end()) {
    return nullptr;
  }
  if (HasFile(*holder)) {
    return &*holder;
  }

  const NodeFile* lowest = &nodes.front();
  for (const NodeFile& node : nodes) {
    if (HasFile(node) && node.node_id < lowest->node_id) {
      lowest = &node;
    }
  }
  return lowest;
}

std::string FirstNodeIds(std::vector<std::string> ids) {
  constexpr size_t kNamedMax = 5;
  std::ranges::sort(ids);
  const size_t named = std::min(ids.size(), kNamedMax);
  const std::string more = ids.size() > named ? absl::StrCat(" and ", ids.size() - named, " more") : "";
  return absl::StrJoin(std::span(ids).first(named), ", ") + more;
}

std::string DescribeVersions(const std::vector<NodeFile>& nodes, std::string_view agreed) {
  constexpr size_t kShownDigits = 6;
  std::map<std::string, std::vector<std::string>> by_version;
  for (const NodeFile& node : nodes) {
    if (RunsOlderRelease(node)) {
      by_version["an unknown version, because of Aurora 0.6.0,"].push_back(node.node_id);
    } else if (HasFile(node)) {
      const char* const note = node.version == agreed ? " (in effect)" : "";
      by_version["version " + node.version.substr(0, kShownDigits) + note].push_back(node.node_id);
    }
  }

  std::vector<std::string> parts;
  parts.reserve(by_version.size());
  for (const auto& [version, ids] : by_version) {
    parts.push_back(version + " on " + FirstNodeIds(ids));
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace

Agreement::Verdict Agreement::Review(const std::vector<NodeFile>& nodes, std::string_view agreed, Instant now) {
  const NodeFile& own = nodes.front();
  const auto has_other_file = [&own](const NodeFile& node) { return HasFile(node) && node.version != own.version; };
  const bool awaits_silent_node = NoteSilences(nodes, now);
  const bool files_differ = std::ranges::any_of(nodes, has_other_file);
  if (!files_differ && own.version == agreed) {
    pending_since_ = Instant::Never();
    return {};
  }

  pending_since_ = std::min(pending_since_, now);
  Verdict verdict{.pending = DescribeVersions(nodes, agreed),
                  .is_overdue = now - pending_since_ >= kRolloutLastsAtMost};
  verdict.is_replaceable = std::ranges::any_of(nodes, [&](const NodeFile& node) {
    return RunsOlderRelease(node) || (has_other_file(node) && !node.is_withheld);
  });

  const bool all_agree = !files_differ && !awaits_silent_node && std::ranges::none_of(nodes, RunsOlderRelease);
  if (const NodeFile* const decider = DeciderAmong(nodes); all_agree && decider != nullptr && !own.is_withheld) {
    verdict.step = decider == &own ? Step::kApply : Step::kAwaitDecider;
  }
  return verdict;
}

bool Agreement::NoteSilences(const std::vector<NodeFile>& nodes, Instant now) {
  const std::map<std::string, Instant> earlier = std::exchange(silent_since_, {});
  bool is_any_recent = false;
  for (const NodeFile& node : nodes) {
    if (node.response == NodeFile::Response::kNone) {
      const auto known = earlier.find(node.node_id);
      const Instant since = known == earlier.end() ? now : known->second;
      silent_since_[node.node_id] = since;
      is_any_recent = is_any_recent || now - since < kSilentNodeCountsFor;
    }
  }
  return is_any_recent;
}

}  // namespace aurora::startup_policy
