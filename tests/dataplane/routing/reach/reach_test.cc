// Monitors that exchange their encoded reports in simulated time, and the detours that follow from their tables.
#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "dataplane/routing/detours/detours.h"
#include "dataplane/routing/reach/monitor.h"
#include "dataplane/routing/reach_driver/codec.h"
#include "dataplane/routing/reach_driver/inventory.h"
#include "tests/support/test.h"

namespace aurora::reach {
namespace {

constexpr Duration kStep = Duration::Millis(50);

Inventory With(std::initializer_list<const char*> providers) {
  Inventory inventory;
  for (const std::string name : providers) {
    inventory.defined[name] = {.identity = 1, .from_settings = true, .models = {detours::ModelHash("model-" + name)}};
  }
  return inventory;
}

Inventory WithGuardrail(Inventory inventory) {
  inventory.defined["webhook/pii"] = {.identity = 2, .is_service = true};
  inventory.labels["webhook/pii"] = "guardrail pii";
  return inventory;
}

struct Silent final : detours::Observer {
  void Suspect(std::string_view /*provider*/) override {}
  void Used(std::string_view /*provider*/) override {}
  void Forwarded() override {}
  void CannotConnect(std::string_view /*node_id*/) override {}
};

struct Node {
  Node(const Settings& settings, uint64_t seed) : id(settings.node_id), monitor(settings, Rng(seed)) {}

  std::string id;
  Monitor monitor;
  std::string region = "eu";
  bool voter = true;
  bool has_problem = false;
  bool leaf = false;
  bool port_is_closed = false;
  bool connected = true;  // Its reports reach the others.
  ByName<Cause> faults;
  std::multimap<Instant, std::pair<Probe, Cause>> probes;  // by their end
  Conclusions latest;
  std::string report;
  int probes_made = 0;
  int port_probes_made = 0;
  int reports_sent = 0;
};

struct Cluster {
  explicit Cluster(Settings given = {}, size_t size = 3) : settings(std::move(given)) {
    while (nodes.size() < size) {
      Add(With({"a", "b"}));
    }
    Run(Duration::Seconds(1));
  }

  Node& Add(Inventory inventory, const std::string& region = "eu") {
    settings.node_id = "n" + std::to_string(nodes.size());
    Node& node = nodes.emplace_back(settings, nodes.size() + 1);
    node.region = region;
    node.monitor.SetInventory(std::move(inventory));
    std::ranges::for_each(nodes, [this](const Node& other) { Broadcast(other); });
    return node;
  }

  void Broadcast(const Node& from) {
    v1::ReachPeer peer;
    peer.set_address(from.id + ":7950");
    peer.set_region(from.region);
    peer.set_can_lead(from.voter);
    peer.set_has_problem(from.has_problem);
    peer.set_leaf(from.leaf);
    peer.set_report(from.report);
    for (Node& to : nodes) {
      if (&to != &from && from.connected) {
        to.monitor.SetPeer(from.id, DecodePeer(peer, to.region));
      }
    }
  }

  void Step(Node& node) {
    while (!node.probes.empty() && node.probes.begin()->first <= now) {
      const auto [probe, cause] = node.probes.extract(node.probes.begin()).mapped();
      node.monitor.OnResult(probe, {cause, "why"}, now);
    }
    node.monitor.SetActive(settings.moves_lease && node.id == active);
    Outbox out = node.monitor.Step(now);
    for (const Probe& probe : out.probes) {
      const Cause cause = node.faults[probe.provider];
      node.probes.emplace(now + (cause == Cause::kTimeout ? Duration::Seconds(3) : kStep), std::pair(probe, cause));
      ++node.probes_made;
    }
    for (const model::Provider& address : out.port_probes) {
      const bool is_closed = std::ranges::find(nodes, address.name, &Node::id)->port_is_closed;
      node.monitor.OnPortResult(address, {is_closed ? Cause::kConnect : Cause::kNone, "why"}, now);
      ++node.port_probes_made;
    }
    if (!out.conclusions.has_value()) {
      return;
    }

    node.latest = *std::move(out.conclusions);
    node.monitor.SetReady(node.latest.startup_problem.empty());
    findings += node.latest.findings.size();
    if (const std::string report = EncodeState(node.latest).report(); report != node.report) {
      node.report = report;
      ++node.reports_sent;
      Broadcast(node);
    }
    if (!node.latest.successors.empty() && lease_can_move) {
      active = node.latest.successors.front();
      ++moves;
    }
  }

  void Run(Duration time) {
    for (const Instant end = now + time; now < end; now = now + kStep) {
      std::ranges::for_each(nodes, [this](Node& node) { Step(node); });
    }
  }

  // The fault begins, and a request meets it.
  void Break(size_t node, const std::string& provider, Cause cause = Cause::kConnect) {
    nodes[node].faults[provider] = cause;
    nodes[node].monitor.Suspect(provider);
    nodes[node].monitor.Used(provider, now);
  }

  detours::Detours DetoursOf(size_t node) {
    detours::Detours detours(silent);
    detours.Adopt(nodes[node].latest.table);
    return detours;
  }

  // Returns "here", "wait" or the id of a peer.
  std::string Where(size_t node, const detours::Ticket& ticket) {
    const detours::Step step = DetoursOf(node).Next(ticket, catalog, now);
    if (step.peer != nullptr) {
      return step.peer->address.host;
    }
    return step.waits ? "wait" : "here";
  }
  std::string Where(size_t node, const std::string& provider) {
    return Where(node, {provider, "model-" + provider, now});
  }

  Settings settings;
  std::deque<Node> nodes;
  Instant now = Instant::FromMicros(1'000'000'000);
  Rng rng{7};
  Silent silent;
  model::Catalog catalog;
  std::string active = "n0";
  bool lease_can_move = true;
  int moves = 0;
  size_t findings = 0;
};

const Settings kActivePassive{.node_id = "", .moves_lease = true};

TEST_CASE("a healthy cluster probes each provider every ten seconds and sends no report") {
  Cluster cluster;
  const Node& node = cluster.nodes[0];
  const int reports = node.reports_sent;
  cluster.Run(Duration::Seconds(60));
  CHECK(node.probes_made == 2 * 7);
  CHECK(node.reports_sent == reports);
  CHECK_FALSE(cluster.DetoursOf(0).troubled());
  CHECK(Cluster({}, 1).nodes[0].probes_made == 0);
}

TEST_CASE("a sick node is named without any traffic, and no longer once it has recovered") {
  Cluster cluster;
  cluster.nodes[1].faults["a"] = Cause::kTimeout;
  cluster.Run(Duration::Seconds(20));
  REQUIRE(cluster.nodes[1].latest.findings.size() == 1);
  CHECK(cluster.nodes[1].latest.findings[0].text == "node n1 cannot reach provider a (timeout: why), but n0 can");
  CHECK(cluster.nodes[0].latest.findings.empty());
  CHECK(cluster.DetoursOf(1).FindLost("b") == nullptr);

  cluster.nodes[1].faults.clear();
  cluster.Run(Duration::Seconds(8));
  CHECK(cluster.nodes[1].latest.findings.empty());
  CHECK_FALSE(cluster.DetoursOf(1).troubled());
}

TEST_CASE("requests wait for a witness and then spread over the healthy peers only") {
  Cluster cluster({}, 4);
  cluster.Break(0, "a");
  cluster.nodes[1].faults["a"] = Cause::kTimeout;
  CHECK(cluster.Where(0, "a") == "wait");
  cluster.Run(Duration::Millis(400));
  Names chosen;
  for (uint32_t key = 0; key < 40; ++key) {
    chosen.insert(cluster.Where(0, {.provider = "a", .model = "", .since = cluster.now, .caller = key << 16}));
  }
  CHECK(chosen == Names{"n2", "n3"});
}

TEST_CASE("after a single failed connection the request stays on its node") {
  Cluster cluster;
  const detours::Ticket ticket{"a", "model-a", cluster.now};
  cluster.Break(0, "a", Cause::kNone);
  cluster.Run(Duration::Millis(200));
  CHECK(cluster.Where(0, ticket) == "here");
}

TEST_CASE("a peer that cannot be connected to is avoided for five seconds") {
  Cluster cluster({}, 2);
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(1));
  detours::Detours detours = cluster.DetoursOf(0);
  const auto next = [&](Instant at) { return detours.Next({"a", "", at}, cluster.catalog, at); };
  detours.Avoid(*next(cluster.now).peer, cluster.now);
  CHECK(next(cluster.now).peer == nullptr);
  CHECK_FALSE(next(cluster.now).waits);
  CHECK(next(cluster.now + Duration::Seconds(5)).peer != nullptr);
}

TEST_CASE("a node without its control plane falls back on the last reports") {
  Cluster cluster({}, 2);
  cluster.nodes[0].connected = false;
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(8));
  CHECK(cluster.Where(0, "a") == "n1");
}

TEST_CASE("neither the start nor the end of a provider's outage names a node or moves the lease") {
  const Cause cause = GENERATE(Cause::kConnect, Cause::kTimeout);
  const Settings settings = GENERATE(Settings(), Settings(kActivePassive));
  Cluster cluster(settings);
  for (int round = 0; round < 12; ++round) {
    std::ranges::for_each(cluster.nodes, [cause](Node& node) { node.faults["a"] = cause; });
    cluster.Break(0, "a", cause);
    cluster.Run(Duration::Seconds(4));
    CHECK(cluster.Where(0, "a") == "here");
    cluster.Run(Duration::Millis(350) * round);
    std::ranges::for_each(cluster.nodes, [](Node& node) { node.faults.clear(); });
    cluster.Run(Duration::Seconds(40));
  }
  CHECK(cluster.findings == 0);
  CHECK(cluster.moves == 0);
}

TEST_CASE("a provider with another URL is reported by the odd node and gets no detour") {
  Cluster cluster;
  Inventory other = With({"a", "b"});
  other.defined["a"].identity = 2;
  cluster.nodes[2].monitor.SetInventory(other);
  cluster.Break(2, "a");
  cluster.Run(Duration::Seconds(10));
  CHECK(cluster.Where(2, "a") == "here");
  REQUIRE(cluster.nodes[2].latest.findings.size() == 1);
  CHECK(cluster.nodes[2].latest.findings[0].cause == Cause::kDifferent);
  CHECK(cluster.nodes[0].latest.findings.empty());
}

TEST_CASE("a node uses a peer for a provider that it lacks, unless that is local, deleted or forbidden here") {
  Cluster cluster({}, 0);
  Inventory all = With({"a", "b", "local", "deleted", "encrypted", "regional"});
  all.defined["local"].loopback = true;
  all.defined["deleted"].from_settings = all.defined["encrypted"].from_settings = false;
  cluster.Add(all);
  Inventory few = With({"b"});
  few.unusable = {"encrypted"};
  few.excluded = {"regional"};
  cluster.Add(few);
  cluster.Run(Duration::Seconds(1));

  const detours::Detours detours = cluster.DetoursOf(1);
  for (const char* const model : {"model-a", "MODEL-A", "a/unlisted", "model-encrypted"}) {
    CHECK(detours.FindForModel(cluster.catalog, {}, model) != nullptr);
  }
  for (const char* const model : {"typo", "model-local", "local/x", "model-deleted", "model-regional"}) {
    CHECK(detours.FindForModel(cluster.catalog, {}, model) == nullptr);
  }
  CHECK(cluster.Where(1, "a") == "n0");
}

TEST_CASE("an alias prefers its first target on a peer to a fallback on this node") {
  Cluster cluster;
  cluster.Add(With({"b"}));
  cluster.Run(Duration::Seconds(1));
  cluster.catalog.providers.emplace_back().name = "b";
  cluster.catalog.provider_by_name["b"] = 0;
  model::Alias alias{.name = "chat", .targets = {{.model = "a/x"}, {.model = "b/x", .order = 1}}};
  routing::Route route;
  route.alias = &alias;
  route.candidates[route.count++].target = 1;
  CHECK(cluster.DetoursOf(3).FindForModel(cluster.catalog, route, "chat") != nullptr);
  alias.targets[0].order = 2;
  CHECK(cluster.DetoursOf(3).FindForModel(cluster.catalog, route, "chat") == nullptr);
}

TEST_CASE("another region is used only if the setting and only_in_regions allow it") {
  const Scope scope = GENERATE(Scope::kNone, Scope::kRegion, Scope::kAny);
  Cluster cluster({.node_id = "", .scope = scope}, 0);
  Inventory own = With({"a"});
  own.excluded = {"us-only"};
  cluster.Add(own);
  Inventory other = With({"a", "us-only"});
  other.restricted_aliases = {detours::ModelHash("eu-only")};
  cluster.Add(other, "us");
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(2));
  CHECK(cluster.Where(0, "a") == (scope == Scope::kAny ? "n1" : "here"));
  CHECK(cluster.nodes[0].latest.findings.size() == 1);

  cluster.catalog.aliases["chat"].targets = {{.model = "model-a"}, {.model = "model-us-only"}};
  cluster.catalog.aliases["split"].targets = {{.model = "model-a"}};
  cluster.catalog.elsewhere["split"] = "us";
  cluster.catalog.aliases["eu-only"].targets = {{.model = "model-a"}};
  for (const char* const model : {"eu-only", "chat", "split", "model-us-only", ""}) {
    CHECK(cluster.Where(0, {"a", model, cluster.now}) == "here");
  }
}

TEST_CASE("the lease moves once, to a voter, and does not return") {
  Cluster cluster(kActivePassive);
  cluster.nodes[1].voter = false;
  cluster.Break(0, "a");
  CHECK(cluster.Where(0, "a") == "wait");
  cluster.Run(Duration::Seconds(2));
  CHECK(cluster.active == "n2");
  cluster.nodes[0].faults.clear();
  cluster.Run(Duration::Seconds(60));
  CHECK(cluster.moves == 1);
}

TEST_CASE("the lease does not move for a provider that is not in use") {
  Cluster cluster(kActivePassive);
  cluster.nodes[0].faults["a"] = Cause::kTls;
  cluster.Run(Duration::Seconds(30));
  CHECK(cluster.moves == 0);
}

TEST_CASE("two nodes that each miss another provider do not trade the lease") {
  Cluster cluster(kActivePassive, 2);
  cluster.nodes[1].faults["b"] = Cause::kDns;
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(15));
  REQUIRE(cluster.active == "n1");
  cluster.Break(1, "b");
  cluster.Run(Duration::Seconds(2));
  CHECK(cluster.Where(1, "b") == "here");
  cluster.Run(Duration::Seconds(60));
  CHECK(cluster.moves == 1);
}

TEST_CASE("the lease does not follow a fault that alternates between nodes") {
  Cluster cluster(kActivePassive, 2);
  for (size_t round = 0; round < 12; ++round) {
    cluster.Break(round % 2, "a");
    cluster.Run(Duration::Seconds(5));
    cluster.nodes[round % 2].faults.clear();
  }
  CHECK(cluster.moves == 1);
}

TEST_CASE("the lease does not go back and forth while a provider is being replaced") {
  Cluster cluster(kActivePassive, 0);
  cluster.Add(With({"a", "old"}));
  cluster.Add(With({"a", "new"}));
  cluster.nodes[0].monitor.Used("new", cluster.now);
  cluster.Run(Duration::Seconds(2));
  cluster.nodes[1].monitor.Used("old", cluster.now);
  cluster.Run(Duration::Seconds(60));
  CHECK(cluster.moves == 1);
}

TEST_CASE("short outages of the provider and a regional alias do not keep the lease on a sick node") {
  Cluster cluster(kActivePassive, 1);
  Inventory other = With({"a", "b"});
  other.restricted_aliases = {detours::ModelHash("eu-only")};
  Node& standby = cluster.Add(other, "us");
  for (const Cause cause : {Cause::kConnect, Cause::kNone, Cause::kConnect, Cause::kNone}) {
    standby.faults["a"] = cause;
    cluster.Break(0, "a", cause);
    cluster.Run(Duration::Seconds(2));
  }
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(5));
  CHECK(cluster.active == "n1");
}

TEST_CASE("a list of models does not wait for the lease") {
  Cluster cluster(kActivePassive);
  cluster.Add(With({"a", "b", "c"}));
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.Where(0, "c") == "wait");
  CHECK(cluster.Where(0, {.provider = "c", .model = "", .since = cluster.now, .lists_models = true}) == "here");
}

TEST_CASE("a provider that refuses some connections of every node gets none of them blamed") {
  Cluster cluster(kActivePassive);
  for (int step = 0; step < 2400; ++step) {
    for (Node& node : cluster.nodes) {
      node.faults["a"] = cluster.rng.Below(100) < 40 ? Cause::kConnect : Cause::kNone;
    }
    cluster.Break(0, "a", cluster.nodes[0].faults["a"]);
    cluster.Run(kStep);
  }
  CHECK(cluster.findings == 0);
  CHECK(cluster.moves == 0);
}

TEST_CASE("a peer that reports a problem is the last choice") {
  const size_t troubled = GENERATE(1U, 2U);
  Cluster cluster;
  cluster.nodes[troubled].has_problem = true;
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.Where(0, "a") == cluster.nodes[3 - troubled].id);
}

TEST_CASE("the status names a peer's closed port until it is open, and no request goes there") {
  Cluster cluster;
  cluster.nodes[1].port_is_closed = true;
  cluster.nodes[0].monitor.CannotConnect("n1");
  cluster.Run(Duration::Seconds(9));
  CHECK(cluster.findings == 0);
  cluster.Run(Duration::Seconds(3));
  REQUIRE(cluster.nodes[0].latest.findings.size() == 1);
  CHECK(cluster.nodes[0].latest.findings[0].text ==
        "node n0 cannot send requests through n1: open TCP port 7950 of n1 (cluster.peer_listen; connect: why)");
  CHECK(cluster.DetoursOf(0).Find("a")->hops.size() == 1);

  cluster.Run(Duration::Seconds(120));
  CHECK(cluster.nodes[0].latest.findings.size() == 1);
  cluster.nodes[1].port_is_closed = false;
  cluster.Run(Duration::Seconds(6));
  CHECK(cluster.nodes[0].latest.findings.empty());
  CHECK(cluster.DetoursOf(0).Find("a")->hops.size() == 2);
}

TEST_CASE("closed ports do not keep the lease on a node that loses its provider or lags") {
  Cluster cluster(kActivePassive);
  std::ranges::for_each(cluster.nodes, [](Node& node) { node.port_is_closed = true; });
  cluster.Run(Duration::Seconds(45));
  REQUIRE(cluster.moves == 0);

  SECTION("it loses its provider") {
    cluster.Break(0, "a");
  }
  SECTION("it lags") {
    cluster.nodes[0].monitor.SetLag(Lag::kOverdue);
  }
  cluster.Run(Duration::Seconds(60));
  CHECK(cluster.moves == 1);
}

TEST_CASE("many closed ports make two findings") {
  Cluster cluster({}, 6);
  std::ranges::for_each(cluster.nodes, [](Node& node) { node.port_is_closed = true; });
  cluster.Run(Duration::Seconds(45));
  REQUIRE(cluster.nodes[0].latest.findings.size() == 2);
  CHECK_THAT(cluster.nodes[0].latest.findings[1].text, Catch::EndsWith(", and that of 3 more"));
}

TEST_CASE("each port is probed twice a minute, and a hub with many leaves probes five a second") {
  Cluster cluster;
  cluster.Run(Duration::Seconds(60));
  CHECK(cluster.nodes[0].port_probes_made == 2 * 3);

  ByName<std::string> addresses;
  while (addresses.size() < 600) {
    addresses.emplace(std::to_string(addresses.size()), "host:7950");
  }
  PeerPorts ports;
  ports.SetAddresses(addresses);
  size_t probes = 0;
  for (Instant now = cluster.now; now < cluster.now + Duration::Seconds(600); now = now + Duration::Seconds(1)) {
    for (const std::string& node_id : ports.StartProbes(now)) {
      ports.OnResult(node_id, "host:7950", {}, now);
      ++probes;
    }
  }
  CHECK(probes == 5 * 600);
}

TEST_CASE("a node that cannot reach a guardrail is named, and its requests go to a witness") {
  Cluster cluster;
  std::ranges::for_each(cluster.nodes, [](Node& node) { node.monitor.SetInventory(WithGuardrail(With({"a"}))); });
  cluster.Run(Duration::Seconds(1));
  cluster.Break(0, "webhook/pii");
  cluster.Run(Duration::Seconds(5));
  REQUIRE(cluster.nodes[0].latest.findings.size() == 1);
  CHECK(cluster.nodes[0].latest.findings[0].text == "node n0 cannot reach guardrail pii (connect: why), but n1 can");
  CHECK(cluster.DetoursOf(0).FindForService("webhook/pii") != nullptr);
  CHECK_THAT(cluster.Where(0, "webhook/pii"), Catch::Matches("n[12]"));

  cluster.Break(1, "webhook/pii");
  cluster.Break(2, "webhook/pii");
  cluster.Run(Duration::Seconds(5));
  CHECK(cluster.nodes[0].latest.findings.empty());
  CHECK(cluster.DetoursOf(0).FindForService("webhook/pii") == nullptr);
}

TEST_CASE("a service that is reached counts only for the request whose connection to it has failed") {
  Cluster cluster;
  std::ranges::for_each(cluster.nodes, [](Node& node) { node.monitor.SetInventory(WithGuardrail(With({"a"}))); });
  cluster.Run(Duration::Seconds(1));
  detours::Detours detours = cluster.DetoursOf(0);
  CHECK(detours.FindForService("webhook/pii", cluster.now) == nullptr);

  detours.Suspect("webhook/pii", cluster.now);
  CHECK(detours.FindForService("webhook/pii", cluster.now) != nullptr);
  CHECK(detours.FindForService("webhook/pii", cluster.now + kStep) == nullptr);
  CHECK(detours.FindForService("webhook/pii") == nullptr);
}

TEST_CASE("a service is no provider") {
  Cluster cluster(kActivePassive);
  Node& node = cluster.nodes[0];
  std::ranges::for_each(cluster.nodes, [](Node& each) { each.monitor.SetInventory(WithGuardrail(With({"a", "b"}))); });
  node.monitor.Used("webhook/pii", cluster.now);
  cluster.Run(Duration::Seconds(1));
  v1::ReachReport report;
  REQUIRE(report.ParseFromString(node.report));
  CHECK((report.providers_size() == 2 && report.services_size() == 1));
  CHECK(cluster.findings == 0);

  cluster.Break(0, "a");
  const Node& without_provider = cluster.Add(WithGuardrail({}));
  cluster.Run(Duration::Seconds(5));
  CHECK(cluster.moves == 1);
  CHECK_THAT(without_provider.latest.startup_problem, Catch::Contains("this node has no provider"));
}

TEST_CASE("a detour goes to a node that lags only if no other reaches the provider") {
  Cluster cluster;
  const size_t lagging = GENERATE(size_t{1}, size_t{2});
  const size_t current = 3 - lagging;
  cluster.nodes[lagging].monitor.SetLag(Lag::kBehind);
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(5));
  CHECK(cluster.Where(0, "a") == cluster.nodes[current].id);

  cluster.Break(current, "a");
  cluster.Run(Duration::Seconds(5));
  CHECK(cluster.Where(0, "a") == cluster.nodes[lagging].id);
}

TEST_CASE("a node that lags relies on hubs that do not, and on leaves only if there is none") {
  const std::string policy(detours::kCurrentPolicy);
  Cluster cluster;
  cluster.nodes[2].leaf = true;
  cluster.Broadcast(cluster.nodes[2]);
  CHECK(cluster.DetoursOf(0).FindCurrentPolicy() == nullptr);

  cluster.nodes[0].monitor.SetLag(Lag::kBehind);
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.DetoursOf(0).FindCurrentPolicy()->hops.size() == 1);
  CHECK(cluster.Where(0, policy) == "n1");

  cluster.nodes[1].monitor.SetLag(Lag::kBehind);
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.Where(0, policy) == "n2");

  cluster.nodes[2].monitor.SetLag(Lag::kBehind);
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.Where(0, policy) == "here");
}

// Returns "here", or the peer to which the first node would offload a request for the provider, or for any.
std::string OffloadedTo(Cluster& cluster, const std::string& provider = "") {
  return cluster.Where(0, {std::string(detours::kOffload) + provider, "", cluster.now});
}

void LoseControlPlane(Cluster& cluster, Duration time) {
  cluster.nodes[0].connected = false;
  cluster.nodes[0].monitor.SetControlPlane(/*runs=*/false, /*sees_others_serve=*/false);
  cluster.Run(time);
}

TEST_CASE("a node offloads its requests after ten seconds without its control plane, and until that returns") {
  Cluster cluster({}, 2);
  LoseControlPlane(cluster, Duration::Millis(9900));
  CHECK(OffloadedTo(cluster) == "here");
  cluster.Run(Duration::Millis(200));
  CHECK(OffloadedTo(cluster) == "n1");
  CHECK_FALSE(cluster.nodes[0].latest.leaves_balancer);

  cluster.nodes[0].monitor.SetControlPlane(/*runs=*/true, /*sees_others_serve=*/true);
  cluster.Run(kStep);
  CHECK(OffloadedTo(cluster) == "here");
  LoseControlPlane(cluster, Duration::Seconds(5));
  CHECK(OffloadedTo(cluster) == "here");
}

TEST_CASE("a node offloads only to a current peer to which forwarding is allowed") {
  Settings settings;
  bool in_other_region = false;
  Lag lag = Lag::kNone;
  bool port_is_closed = false;
  SECTION("forwarding is off") {
    settings.scope = Scope::kNone;
  }
  SECTION("the lease decides") {
    settings.moves_lease = true;
  }
  SECTION("the peer is in another region") {
    in_other_region = true;
  }
  SECTION("the peer lags") {
    lag = Lag::kBehind;
  }
  SECTION("the peer's port is closed") {
    port_is_closed = true;
  }

  Cluster cluster(settings, 1);
  Node& peer = cluster.Add(With({"a", "b"}), in_other_region ? "us" : "eu");
  peer.monitor.SetLag(lag);
  peer.port_is_closed = port_is_closed;
  cluster.Run(Duration::Seconds(1));
  LoseControlPlane(cluster, Duration::Seconds(20));
  CHECK(OffloadedTo(cluster) == "here");
  CHECK(OffloadedTo(cluster, "a") == "here");
}

TEST_CASE("a peer that lacks a provider gets only the offloaded requests for the others") {
  Cluster cluster({}, 1);
  cluster.Add(With({"a"}));
  cluster.Run(Duration::Seconds(1));
  LoseControlPlane(cluster, Duration::Seconds(11));
  CHECK(OffloadedTo(cluster) == "here");
  CHECK(OffloadedTo(cluster, "a") == "n1");
  CHECK(OffloadedTo(cluster, "b") == "here");
}

TEST_CASE("a busy peer gets no offloaded requests for a while, but still those that only it can serve") {
  Cluster cluster({}, 2);
  LoseControlPlane(cluster, Duration::Seconds(11));
  detours::Detours detours = cluster.DetoursOf(0);
  detours.PauseOffload(*detours.FindCurrentPolicy()->hops.front().peer, cluster.now);

  CHECK(detours.FindOffload("", "", cluster.catalog, cluster.now) == nullptr);
  const detours::Ticket unknown_key{std::string(detours::kCurrentPolicy), "", cluster.now};
  CHECK(detours.Next(unknown_key, cluster.catalog, cluster.now).peer != nullptr);
  CHECK(detours.FindOffload("", "", cluster.catalog, cluster.now + Duration::Seconds(5)) != nullptr);
}

TEST_CASE("a node that only lags does not offload, because an import makes all nodes lag at once") {
  Cluster cluster;
  cluster.nodes[0].monitor.SetLag(Lag::kOverdue);
  cluster.Run(Duration::Seconds(20));
  CHECK(OffloadedTo(cluster) == "here");
}

TEST_CASE("only a healthy hub of the same region replaces a node that lags in the balancer") {
  Cluster cluster({.node_id = "", .scope = Scope::kNone}, 2);
  Node& lagging = cluster.nodes[0];
  Node& other = cluster.nodes[1];
  lagging.monitor.SetControlPlane(/*runs=*/true, /*sees_others_serve=*/true);
  lagging.monitor.SetLag(Lag::kOverdue);
  cluster.Run(Duration::Seconds(1));
  CHECK(lagging.latest.leaves_balancer);

  SECTION("the lag is short") {
    lagging.monitor.SetLag(Lag::kBehind);
  }
  SECTION("the control plane no longer confirms that the peer runs") {
    lagging.monitor.SetControlPlane(/*runs=*/true, /*sees_others_serve=*/false);
  }
  SECTION("the peer is a leaf") {
    other.leaf = true;
  }
  SECTION("the peer is in another region") {
    other.region = "us";
  }
  SECTION("the peer has a problem") {
    other.has_problem = true;
  }
  cluster.Broadcast(other);
  cluster.Run(Duration::Seconds(1));
  CHECK_FALSE(lagging.latest.leaves_balancer);
}

TEST_CASE("requests stop waiting for a lease that does not move") {
  Cluster cluster(kActivePassive);
  cluster.lease_can_move = false;
  cluster.Break(0, "a");
  cluster.Run(Duration::Seconds(14));
  CHECK(cluster.Where(0, "a") == "wait");
  cluster.Run(Duration::Seconds(2));
  CHECK(cluster.Where(0, "a") == "here");
}

TEST_CASE("a starting node is unready until it reaches a provider, and a running one never is") {
  Cluster cluster;
  Node& node = cluster.Add(With({"a"}));
  node.faults["a"] = Cause::kTls;
  cluster.Run(Duration::Seconds(5));
  CHECK(node.latest.startup_problem == "providers: this node reaches no provider (a: tls: why), but n0 reaches a");
  node.faults.clear();
  cluster.Run(Duration::Seconds(5));
  CHECK(node.latest.report.ready);
  cluster.Break(3, "a");
  cluster.Run(Duration::Seconds(5));
  CHECK(node.latest.report.ready);
}

TEST_CASE("a rollout stops at a node without providers, but not at one that has removed or replaced some") {
  Cluster cluster;
  const Node& without = cluster.Add({});
  const Node& removed = cluster.Add(With({"b"}));
  const Node& replaced = cluster.Add(With({"c"}));
  const Node& other_region = cluster.Add({}, "us");
  cluster.settings.needs_provider = false;
  const Node& intended = cluster.Add({});
  cluster.Run(Duration::Seconds(1));
  CHECK_FALSE(without.latest.report.ready);
  for (const Node* const node : {&removed, &replaced, &other_region, &intended}) {
    CHECK(node->latest.report.ready);
  }
}

TEST_CASE("a node that starts while the providers are down for all becomes ready") {
  Cluster cluster;
  cluster.Add(With({"a", "b"}));
  for (Node& node : cluster.nodes) {
    node.faults = {{"a", Cause::kConnect}, {"b", Cause::kConnect}};
  }
  cluster.Run(Duration::Seconds(1));
  CHECK(cluster.nodes[3].latest.report.ready);
}

TEST_CASE("two spellings of one URL are the same provider") {
  const auto identity = [](const char* host, const char* path) {
    model::Catalog catalog;
    model::Provider& provider = catalog.providers.emplace_back();
    provider.host = host;
    provider.base_path = path;
    return InventoryOf(catalog).defined.begin()->second.identity;
  };
  CHECK(identity("API.example.com", "") == identity("api.example.com", "/v1"));
  CHECK(identity("api.example.com", "/eu/v1") != identity("api.example.com", "/v1"));
}

TEST_CASE("a damaged report gives a peer that reaches nothing") {
  v1::ReachPeer peer;
  peer.set_address("n1:7950");
  peer.set_report("\x08\x01\xff\xff");
  CHECK(DecodePeer(peer, "").report == Report());
}

}  // namespace
}  // namespace aurora::reach
