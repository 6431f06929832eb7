#include "controlplane/cluster/report/outage_scenarios.h"

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "aurora/v1/admin.pb.h"
#include "aurora/v1/replay.pb.h"
#include "controlplane/cluster/outage/aftermath.h"
#include "controlplane/cluster/outage/choices.h"
#include "shared/base/status.h"

namespace aurora::cluster {
namespace {

constexpr size_t kOutageListBytesMax = 16 << 10;

std::set<std::string> NamesInList(const std::string& list) {
  std::set<std::string> names;
  for (const absl::string_view name : absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    names.emplace(absl::StripAsciiWhitespace(name));
  }
  return names;
}

// What a request asks for.
struct AskedOutages {
  std::set<std::string> providers = {};
  std::set<std::string> models = {};
  std::vector<outage::Choice> choices = {};
  bool each_provider = false;
};

absl::StatusOr<AskedOutages> EachSingleFailure(const std::string& only, const outage::Topology& topology) {
  const std::set<std::string> all = NamesInList("provider,node,zone,region");
  const std::set<std::string> kinds = only.empty() ? all : NamesInList(absl::AsciiStrToLower(only));
  if (kinds.empty() || !std::ranges::includes(all, kinds)) {
    return InvalidArgument("only: \"" + only.substr(0, 100) + "\" is not allowed, want provider, node, zone or region");
  }
  return AskedOutages{.choices = outage::SingleFailures(topology, kinds), .each_provider = kinds.contains("provider")};
}

absl::StatusOr<AskedOutages> ReadAsked(const v1::RehearseOutageRequest& request, const outage::Topology& topology) {
  const std::array<std::pair<std::string_view, const std::string&>, 5> lists = {
      {{outage::kProvider, request.provider()},
       {outage::kModel, request.model()},
       {outage::kNode, request.node()},
       {outage::kZone, request.zone()},
       {outage::kRegion, request.region()}}};
  outage::Choice together;
  std::vector<std::string> labels;
  for (const auto& [kind, list] : lists) {
    if (list.size() > kOutageListBytesMax || (!list.empty() && NamesInList(list).empty())) {
      return InvalidArgument(std::string(kind) + ": want names that are separated by commas, in at most 16 KiB");
    }
    for (const std::string& name : NamesInList(list)) {
      together.kind = kind;
      together.name = name;
      labels.push_back(std::string(kind) + " " + name);
      if (kind != outage::kProvider && kind != outage::kModel) {
        AURORA_ASSIGN_OR_RETURN(outage::NodeIds nodes, outage::NodesCalled(topology, kind, name));
        together.lost.merge(nodes);
      }
    }
  }

  if (labels.empty()) {
    return EachSingleFailure(request.only(), topology);
  }
  if (!request.only().empty()) {
    return InvalidArgument("only: cannot be combined with provider, model, node, zone or region");
  }
  if (labels.size() > 1) {
    together.kind = "several";
    together.name = absl::StrJoin(labels, ", ");
  }
  return AskedOutages{.providers = NamesInList(request.provider()),
                      .models = NamesInList(request.model()),
                      .choices = {std::move(together)}};
}

void AddAftermath(const outage::Topology& topology, const outage::NodeIds& lost,
                  v1::OutageReplayRequest::Scenario& out) {
  const outage::Aftermath aftermath = outage::AftermathOf(topology, lost);
  const outage::NodeIds& serving = aftermath.takeover.serving;
  out.mutable_lost_nodes()->Add(lost.begin(), lost.end());
  out.mutable_serving_nodes()->Add(serving.begin(), serving.end());
  out.set_rejects_for_ms(aftermath.rejects_for.millis());
  if (aftermath.stops_after.has_value()) {
    out.set_stops_after_ms(aftermath.stops_after->millis());
  }
  out.set_sharing(aftermath.sharing);
  out.set_lost_sharing(aftermath.lost_sharing);
  out.set_without_hub(aftermath.without_hub);

  v1::OutageNodes& nodes = *out.mutable_outage()->mutable_nodes();
  nodes.set_lost(static_cast<int32_t>(lost.size()));
  nodes.set_serving(static_cast<int32_t>(serving.size()));
  nodes.set_takeover_ms(aftermath.takeover.pause.millis());
  nodes.set_summary(aftermath.summary);
  nodes.set_remedy(aftermath.remedy);
  out.mutable_outage()->mutable_unknown()->Add(aftermath.unknown.begin(), aftermath.unknown.end());
}

class ScenariosOfTopology final : public admin::OutageScenarios {
 public:
  explicit ScenariosOfTopology(outage::Topology topology) : topology_(std::move(topology)) {}

  std::set<std::string> Regions() const override {
    std::set<std::string> regions;
    for (const roster::NodeView& node : topology_.nodes) {
      regions.insert(node.region);
    }
    return regions;
  }

  absl::Status Check(const v1::RehearseOutageRequest& request) const override {
    return ReadAsked(request, topology_).status();
  }

  absl::Status Add(const v1::RehearseOutageRequest& request, const std::map<std::string, int32_t>& priorities,
                   v1::OutageReplayRequest& out) const override {
    outage::Topology topology = topology_;
    for (const roster::NodeView& node : topology.nodes) {
      const auto stated = priorities.find(node.node_id);
      topology.priorities[node.node_id] = stated == priorities.end() ? config::Cluster().priority : stated->second;
      v1::OutageReplayRequest::Node& known = *out.add_nodes();
      known.set_id(node.node_id);
      known.set_region(node.region);
    }

    AURORA_ASSIGN_OR_RETURN(const AskedOutages asked, ReadAsked(request, topology));
    out.set_each_provider(asked.each_provider);
    for (const outage::Choice& choice : asked.choices) {
      v1::OutageReplayRequest::Scenario& scenario = *out.add_scenarios();
      scenario.mutable_providers()->Add(asked.providers.begin(), asked.providers.end());
      scenario.mutable_models()->Add(asked.models.begin(), asked.models.end());
      scenario.mutable_outage()->set_kind(std::string(choice.kind));
      scenario.mutable_outage()->set_name(choice.name);
      scenario.mutable_outage()->set_similar(choice.similar);
      if (!choice.lost.empty()) {
        AddAftermath(topology, choice.lost, scenario);
      }
    }
    return absl::OkStatus();
  }

 private:
  const outage::Topology topology_;
};

}  // namespace

admin::SharedOutageScenarios ScenariosOfCluster(outage::Topology topology) {
  return std::make_shared<ScenariosOfTopology>(std::move(topology));
}

admin::SharedOutageScenarios ScenariosOfLoneNode(const config::Cluster& settings) {
  roster::NodeView node;
  node.node_id = settings.node_id;
  node.region = settings.region;
  node.zone = settings.zone;
  node.role = "single";
  node.data_plane = "up";
  return ScenariosOfCluster({.nodes = {node}});
}

}  // namespace aurora::cluster
