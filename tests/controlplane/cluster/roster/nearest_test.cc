// Which node serves instead of one that has not caught up.
#include "controlplane/cluster/roster/nearest.h"

#include <set>

#include "tests/support/test.h"

namespace aurora::roster {
namespace {

NodeView At(const std::string& id, const std::string& region, const std::string& zone) {
  NodeView node;
  node.node_id = id;
  node.region = region;
  node.zone = zone;
  node.data_plane = "up";
  node.role = "peer";
  return node;
}

}  // namespace

TEST_CASE("the nearest node is in the zone, else in the region, else anywhere") {
  ClusterView view;
  view.nodes = {At("a", "eu", "1"), At("b", "us", "1"), At("c", "eu", "2"), At("d", "eu", "1")};
  view.nodes[0].self = true;
  const auto nearest = [&] { return Nearest(view) == nullptr ? "" : Nearest(view)->node_id; };
  CHECK(nearest() == "d");
  view.nodes[3].status = Status::kSuspect;
  CHECK(nearest() == "c");
  view.nodes[2].data_plane = "draining";
  CHECK(nearest() == "b");
  view.nodes[1].role = "witness";
  CHECK(nearest().empty());
}

TEST_CASE("a cordoned node passes requests only to a ready, uncordoned node of its region") {
  ClusterView view;
  view.nodes = {At("a", "eu", "1"), At("b", "us", "1"), At("c", "eu", "2"), At("d", "eu", "1")};
  view.nodes[0].self = view.nodes[0].cordoned = view.nodes[3].cordoned = true;
  CHECK(Nearest(view) == &view.nodes[2]);
  view.nodes[2].unready = true;
  CHECK(Nearest(view) == nullptr);
  view.nodes.resize(2);
  CHECK(Nearest(view) == nullptr);
}

TEST_CASE("nodes of one zone do not all choose the same one") {
  std::set<std::string> chosen;
  for (int self = 0; self < 8; ++self) {
    ClusterView view;
    for (int i = 0; i < 8; ++i) {
      view.nodes.push_back(At("n" + std::to_string(i), "eu", "1"));
    }
    view.nodes[static_cast<size_t>(self)].self = true;
    chosen.insert(Nearest(view)->node_id);
  }
  CHECK(chosen.size() >= 3);
}

}  // namespace aurora::roster
