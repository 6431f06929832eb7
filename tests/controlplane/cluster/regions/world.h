// World: nodes that run regions::Traffic and exchange reports as their driver does, with a delay of one step.
// A node's region is its name without the last character, and a name that ends in a letter is that of a leaf.
#pragma once

#include <cctype>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "controlplane/cluster/regions/traffic.h"

namespace aurora::regions {

inline constexpr Local kWell = {.ready = true, .has_provider = true, .has_remote_provider = true};

struct SimNode {
  Settings settings;
  Local local = kWell;
  bool frozen = false;
  int side = 0;  // of a partition
  Choice disk = {};
  PeerReports reports = {};
  std::optional<Traffic> traffic = {};  // absent: the node is down
};

class World {
 public:
  // Each entry lists the nodes that took traffic for a while.
  using Phases = std::vector<std::string>;

  explicit World(const std::vector<std::string>& names, const std::string& primary = "eu") {
    for (const std::string& name : names) {
      nodes_[name].settings = {name, name.substr(0, name.size() - 1), primary};
    }
  }

  void Each(std::string_view prefix, const std::function<void(SimNode&)>& change) {
    for (auto& [name, node] : nodes_) {
      if (name.starts_with(prefix)) {
        change(node);
      }
    }
  }

  void Start(std::string_view prefix = "") {
    Each(prefix, [this](SimNode& node) {
      node.traffic.emplace(now_, node.settings, node.disk);
      node.reports = {};
      node.settings.was_member = true;
    });
  }
  void Kill(std::string_view prefix) {
    Each(prefix, [](SimNode& node) { node.traffic.reset(); });
  }
  void Set(std::string_view prefix, Local local) {
    Each(prefix, [local](SimNode& node) { node.local = local; });
  }
  void Move(std::string_view prefix, int side) {
    Each(prefix, [side](SimNode& node) { node.side = side; });
  }
  void Freeze(std::string_view prefix, bool frozen) {
    Each(prefix, [frozen](SimNode& node) { node.frozen = frozen; });
  }
  Traffic& At(const std::string& name) { return nodes_.at(name).traffic.value(); }

  Phases Run(int seconds) {
    Phases phases;
    for (int step = 0; step < seconds * 10; ++step) {
      if (std::string taking = Step(); phases.empty() || taking != phases.back()) {
        phases.push_back(std::move(taking));
      }
    }
    return phases;
  }
  std::string After(int seconds) { return Run(seconds).back(); }

 private:
  static bool IsLeaf(const std::string& name) { return std::isalpha(name.back()) != 0; }

  std::string Step() {
    now_ = now_ + Duration::Millis(100);
    std::string taking;
    for (auto& [name, node] : nodes_) {
      if (node.traffic.has_value() && !node.frozen) {
        node.reports.Expire(now_);
        node.traffic->Step(now_, node.local, node.reports.OfAll());
        node.disk = node.traffic->choice();
        if (node.local.ready && node.traffic->verdict() == Verdict::kTakesTraffic) {
          taking += (taking.empty() ? "" : " ") + name;
        }
      }
    }

    for (const auto& [name, node] : nodes_) {
      Send(name, node);
    }
    return taking;
  }

  void Send(const std::string& name, const SimNode& node) {
    if (!node.traffic.has_value() || node.frozen) {
      return;
    }
    Report for_hubs = node.traffic->OwnReport();
    for_hubs.Add(node.reports.OfLeaves());

    for (auto& [peer_name, peer] : nodes_) {
      const bool is_mesh = !IsLeaf(name) && !IsLeaf(peer_name) && name != peer_name;
      const bool is_uplink = IsLeaf(name) != IsLeaf(peer_name) && node.settings.region == peer.settings.region;
      if ((is_mesh || is_uplink) && node.side == peer.side) {
        peer.reports.OnReport(now_, name, IsLeaf(name), IsLeaf(peer_name) ? node.traffic->view() : for_hubs);
      }
    }
  }

  Instant now_;
  std::map<std::string, SimNode> nodes_;
};

}  // namespace aurora::regions
