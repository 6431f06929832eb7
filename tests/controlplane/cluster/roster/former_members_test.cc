#include "controlplane/cluster/roster/former_members.h"

#include "tests/support/test.h"

namespace aurora::roster {
namespace {

constexpr int64_t kMsPerDay = 86'400'000;

ClusterView ViewWith(const std::string& node_id, const std::string& uid, Status status, const std::string& role) {
  ClusterView view;
  NodeView& node = view.nodes.emplace_back();
  node.node_id = node_id;
  node.uid = uid;
  node.status = status;
  node.role = role;
  node.accepted = role == "peer";
  return view;
}

std::string IdsOf(const FormerMembers& former) {
  std::string ids;
  for (const auto& [node_id, member] : former.entries()) {
    ids += (ids.empty() ? "" : " ") + node_id;
  }
  return ids;
}

}  // namespace

TEST_CASE("a hub that has left is remembered for 90 days, a leaf for seven, and a hub that has failed without end") {
  FormerMembers former;
  former.Observe(0, ViewWith("failed-hub", "1", Status::kFailed, "peer"), {});
  former.Observe(0, ViewWith("failed-leaf", "2", Status::kFailed, "leaf"), {});
  former.Observe(0, ViewWith("guest", "3", Status::kLeft, "guest"), {});
  former.Observe(0, ViewWith("left-leaf", "4", Status::kLeft, "leaf"), {});
  former.Observe(0, ViewWith("left-hub", "5", Status::kLeft, "peer"), {});

  former.Observe(7 * kMsPerDay, {}, {});
  CHECK(IdsOf(former) == "failed-hub left-hub left-leaf");
  former.Observe(90 * kMsPerDay, {}, {});
  CHECK(IdsOf(former) == "failed-hub left-hub");
  former.Observe(90 * kMsPerDay + 1, {}, {});
  CHECK(IdsOf(former) == "failed-hub");
  former.Observe(1000 * kMsPerDay, {}, {});
  CHECK(former.entries().at("failed-hub").MayServe());
}

TEST_CASE("a hub that has failed may serve until it is seen to leave") {
  FormerMembers former;
  former.Observe(0, ViewWith("n1", "uid", Status::kFailed, "peer"), {});
  former.Merge({"uid", "n1", "10.0.0.1:7946", "0.6.0", /*leaf=*/false, /*since_ms=*/5});
  for (int64_t number = 10; number < 1000; ++number) {
    const std::string id = "hub-" + std::to_string(number);
    former.Observe(number, ViewWith(id, id, Status::kLeft, "peer"), {});
  }
  CHECK(former.entries().at("n1").MayServe());

  former = {};
  former.Observe(0, ViewWith("n1", "uid", Status::kFailed, "peer"), {});
  former.Observe(1, ViewWith("n1", "uid", Status::kLeft, "peer"), {});
  CHECK_FALSE(former.entries().at("n1").MayServe());
}

TEST_CASE("a former member is dropped when it is back, renamed, replaced or removed, whatever another hub says") {
  const auto remaining = [](const ClusterView& view, const std::vector<RemovedNode>& removed) {
    FormerMembers former;
    former.Merge({"uid", "n1", "10.0.0.1:7946", "0.6.0", /*leaf=*/false, /*since_ms=*/5});
    former.Observe(10, view, removed);
    return IdsOf(former);
  };
  CHECK(remaining(ViewWith("n1", "uid", Status::kAlive, "peer"), {}) == "");
  CHECK(remaining(ViewWith("renamed", "uid", Status::kAlive, "leaf"), {}) == "");
  CHECK(remaining(ViewWith("n1", "new", Status::kAlive, "peer"), {}) == "");
  CHECK(remaining({}, {{"uid", "n1", 7}}) == "");

  CHECK(remaining(ViewWith("n1", "uid", Status::kSuspect, "peer"), {}) == "n1");
  CHECK(remaining(ViewWith("n1", "", Status::kAlive, "guest"), {}) == "n1");
  CHECK(remaining({}, {{"earlier", "n1", 7}}) == "n1");
}

TEST_CASE("leaves that come and go do not displace a former hub") {
  FormerMembers former;
  former.Observe(0, ViewWith("hub", "hub", Status::kLeft, "peer"), {});
  for (int64_t number = 1; number <= 1000; ++number) {
    const std::string id = "leaf-" + std::to_string(number);
    former.Observe(number, ViewWith(id, id, Status::kLeft, "leaf"), {});
  }
  CHECK(former.entries().size() == kFormerMembersMax + 1);
  CHECK(former.entries().contains("hub"));
  CHECK(former.entries().contains("leaf-1000"));
}

}  // namespace aurora::roster
