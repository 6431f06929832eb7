#include "controlplane/cluster/roster/complaints.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace aurora::roster {
namespace {

constexpr size_t kComplaintsMax = 64;

std::optional<Event::Kind> KindOf(Refuse reason) {
  switch (reason) {
    case Refuse::kForeignCluster:
      return Event::Kind::kForeignCluster;
    case Refuse::kProtocolVersion:
      return Event::Kind::kProtocolVersion;
    case Refuse::kDuplicateNodeId:
      return Event::Kind::kDuplicateNodeId;
    case Refuse::kLabel:
      return Event::Kind::kLabelMismatch;
    case Refuse::kFull:
      return Event::Kind::kClusterFull;
    case Refuse::kUnproven:
      return Event::Kind::kUnproven;
    case Refuse::kNone:
    case Refuse::kLeaving:
    case Refuse::kBadFrame:
    case Refuse::kWrongNode:
    case Refuse::kNotLinked:
      return std::nullopt;
  }
  return std::nullopt;
}

}  // namespace

void Complaints::Report(Instant now, Refuse reason, std::string_view node_id, std::string_view uid, std::string text,
                        Outbox& out) {
  const std::optional<Event::Kind> kind = KindOf(reason);
  if (!kind.has_value()) {
    return;
  }
  std::erase_if(recent_, [&](const Complaint& c) { return now >= c.at + repeat_after_; });
  const std::string about(node_id.substr(0, kTextMax));
  if (std::any_of(recent_.begin(), recent_.end(),
                  [&](const Complaint& c) { return c.reason == reason && c.about == about; })) {
    return;
  }
  if (recent_.size() >= kComplaintsMax) {
    recent_.pop_front();
  }
  recent_.push_back({reason, about, now});
  out.events.push_back({*kind, true, about, std::string(uid.substr(0, kTextMax)), std::move(text)});
}

}  // namespace aurora::roster
