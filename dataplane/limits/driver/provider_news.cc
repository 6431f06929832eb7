// Driver, the part that carries what nodes tell each other about providers and agent sessions. It uses the connections
// of the limits.
#include <algorithm>
#include <utility>

#include "aurora/v1/limits.pb.h"
#include "dataplane/limits/driver/driver.h"
#include "dataplane/limits/driver/hint_codec.h"

namespace aurora::limits {

void Driver::TellNodes(const health::Hint& hint) {
  (void)mailbox_.Post([this, hint] { SendHint(hint, true); });
}

// A leaf tells one hub, and that hub the other hubs. Each hub tells its leaves.
void Driver::SendHint(const health::Hint& hint, bool to_hubs) {
  if (control_ == nullptr) {
    return;
  }
  const std::string frame = EncodeHint(hint);
  if (leaf_) {
    if (!hubs_.empty()) {
      SendTo(hubs_.front(), frame);
    }
    return;
  }
  SendTo(capacity::kAllLeaves, frame);
  for (const auto& [node, known] : known_) {
    if (to_hubs && known.state == v1::LimitsMember::LINKED) {
      SendTo(node, frame);
    }
  }
}

void Driver::SendReport(quota::NodeId to, std::string report) {
  (void)mailbox_.Post([this, to, frame = WrapReport(std::move(report))]() mutable {
    if (control_ != nullptr) {
      SendTo(to, std::move(frame));
    }
  });
}

void Driver::OnProviderFrame(quota::NodeId from, std::string_view frame) {
  if (const std::optional<health::Hint> hint = DecodeHint(frame)) {
    const bool from_leaf = !known_.contains(from);
    if (!leaf_ && (from_leaf ? hints_from_leaves_ : hints_from_hubs_).Pass(*hint, uv::Loop::Now())) {
      SendHint(*hint, from_leaf);
    }
    if (options_.on_hint) {
      options_.on_hint(*hint);
    }
  } else if (const std::optional<SessionRows> rows = DecodeSessions(frame)) {
    sessions_.Receive(from, *rows);
  } else if (const std::optional<std::string> report = UnwrapReport(frame); report && options_.on_report) {
    options_.on_report(from, *report);
  }
}

void Driver::ReportPeers(const v1::LimitsMembers& members) {
  capacity::Peers peers{.leaf = members.leaf()};
  SessionLink::Links links;
  for (const v1::LimitsMember& member : members.members()) {
    if (member.state() == v1::LimitsMember::LINKED) {
      peers.hubs.push_back(member.node());
      if (!peers.leaf || links.empty()) {
        links[member.node()] = member.link();
      }
    }
  }
  sessions_.SetHubs(std::move(links), peers.leaf);
  const auto connected = static_cast<uint32_t>(peers.hubs.size() + 1);
  peers.nodes = options_.one_calls_providers ? 1 : std::max(members.live_nodes(), connected);
  {
    const std::lock_guard lock(mu_);
    peers.self = own_;
  }
  if (options_.on_peers) {
    options_.on_peers(std::move(peers));
  }
}

}  // namespace aurora::limits
