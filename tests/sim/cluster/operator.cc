#include "tests/sim/cluster/operator.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "shared/metrics/metrics.h"
#include "shared/schema/kinds.h"

namespace aurora::clustersim {
namespace {

using admin::Reply;
using cluster::Cluster;

constexpr Duration kCommandTimeout = Seconds(15);
constexpr Duration kWaitForAll = Seconds(5);
constexpr const char* kActor = "operator";

store::Edit EditOfKey(const std::optional<std::string>& spec) {
  return [spec](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
    if (!spec.has_value() && context.current.row.empty()) {
      return NotFound("no such key");
    }
    replication::Write write;
    write.spec = spec;
    if (!spec.has_value()) {
      write.facts.ended_at = context.hlc;
    }
    return std::optional(std::move(write));
  };
}

std::string Summary(const v1::Propagation& propagation) {
  std::string text = absl::StrCat(propagation.enforced(), " of ", propagation.members(), " enforce it");
  const auto add = [&text](const char* title, const auto& nodes) {
    if (!nodes.empty()) {
      absl::StrAppend(&text, "; ", title, ": ", absl::StrJoin(nodes, ", "));
    }
  };
  add("pending", propagation.pending());
  add("unreachable", propagation.unreachable());
  add("gone", propagation.gone());
  add("left", propagation.left().node_ids());
  add("removed", propagation.removed().node_ids());
  add("not serving", propagation.not_serving());
  if (propagation.has_not_in_bucket()) {
    absl::StrAppend(&text, "; not in the bucket: ", propagation.not_in_bucket());
  }
  return text;
}

std::string SeriesName(const std::string& family, const prometheus::ClientMetric& metric) {
  std::vector<std::string> labels;
  labels.reserve(metric.label.size());
  for (const prometheus::ClientMetric::Label& label : metric.label) {
    labels.push_back(label.name + "=" + label.value);
  }
  std::ranges::sort(labels);
  return labels.empty() ? family : family + "{" + absl::StrJoin(labels, ",") + "}";
}

}  // namespace

void Operator::Await(const Machine& at, const std::string& command, Condition responded) {
  if (!command.empty()) {
    world_.Note(at.name(), "$ aurora-ctl " + command);
  }
  if (!command.empty() && !command.starts_with("keys ")) {
    world_.invariants().OnChange(Change::kLoss);  // The command may move the traffic.
  }
  world_.RunFor(Duration::Micros(100));
  world_.RunUntil(kCommandTimeout, [&] { return responded() || at.control_plane() == nullptr; }, Ms(1));
}

void Operator::NoteResult(const Machine& at, const std::string& command, const absl::Status& status) {
  if (!command.empty() && !status.ok()) {
    world_.Note(at.name(), absl::StrCat("`", command, "` fails: ", status.message()));
  }
}

v1::GetClusterStatusResponse Operator::Status(const Machine& at) {
  using Response = v1::GetClusterStatusResponse;
  return Call<Response>(at, "", std::mem_fn(&Cluster::Status)).value_or(Response());
}

v1::GetFailoverStatusResponse Operator::FailoverStatus(const Machine& at) {
  using Response = v1::GetFailoverStatusResponse;
  return Call<Response>(at, "", std::mem_fn(&Cluster::FailoverStatus)).value_or(Response());
}

v1::ListNodesResponse Operator::Nodes(const Machine& at) {
  using Response = v1::ListNodesResponse;
  return Call<Response>(at, "", std::mem_fn(&Cluster::Nodes)).value_or(Response());
}

v1::ClusterNode Operator::Node(const Machine& at, std::string_view node_id) {
  const v1::ListNodesResponse list = Nodes(at);
  const auto is_it = [node_id](const v1::ClusterNode& node) { return node.node_id() == node_id; };
  const auto found = std::find_if(list.nodes().begin(), list.nodes().end(), is_it);
  return found == list.nodes().end() ? v1::ClusterNode() : *found;
}

bool Operator::AllHealthy() {
  return std::ranges::all_of(world_.machines(), [this](const Machine* machine) {
    const bool runs = machine->Runs(Programs::kControlPlane) || machine->Runs(Programs::kDataPlane);
    return !runs || Status(*machine).state() == "healthy";
  });
}

absl::StatusOr<std::string> Operator::AwaitBucket(const Machine& at, const store::Entry& entry) {
  if (at.config().storage.bucket_url.empty()) {
    return std::string();
  }
  return Call<std::string>(at, "", [&](Cluster&, const Reply<std::string>& reply) {
    at.control_plane()->bucket()->revocations().Await({entry.kind, entry.id, entry.seq, entry.row.Urgent()}, reply);
  });
}

absl::StatusOr<store::WriteResult> Operator::Store(const Machine& at, const std::string& key,
                                                   const std::optional<std::string>& spec) {
  AURORA_CHECK(!at.IsLeaf());
  world_.invariants().OnWrite(key);
  const std::string kind(schema::kAuthKey);
  const auto submit = [&](Cluster&, const Reply<store::WriteResult>& reply) {
    at.control_plane()->store().Submit({.kind = kind, .id = key, .edit = EditOfKey(spec)}, reply);
  };
  return Call<store::WriteResult>(at, (spec.has_value() ? "keys create " : "keys revoke ") + key, submit);
}

absl::StatusOr<v1::Propagation> Operator::Write(const Machine& at, const std::string& key,
                                                const std::optional<std::string>& spec) {
  AURORA_ASSIGN_OR_RETURN(const store::WriteResult written, Store(at, key, spec));
  AURORA_ASSIGN_OR_RETURN(const std::string not_in_bucket, AwaitBucket(at, written.entry));

  auto report = Call<v1::Propagation>(at, "", [&](Cluster& cluster, Reply<v1::Propagation> reply) {
    cluster.Report({std::string(schema::kAuthKey), key}, kWaitForAll, reply);
  });
  if (report.ok() && !not_in_bucket.empty()) {
    report->set_not_in_bucket(not_in_bucket);
  }
  world_.Note(at.name(), report.ok() ? Summary(*report) : std::string(report.status().message()));
  return report;
}

absl::StatusOr<v1::Propagation> Operator::CreateKey(const Machine& at, const std::string& key,
                                                    const std::string& spec) {
  return Write(at, key, spec);
}

absl::StatusOr<v1::Propagation> Operator::Revoke(const Machine& at, const std::string& key) {
  const Instant began = world_.now();
  absl::StatusOr<v1::Propagation> result = Write(at, key, /*spec=*/std::nullopt);
  if (IsStrictSuccess(result)) {
    world_.invariants().OnStrictRevocation(key, at, began, *result);
  }
  return result;
}

absl::Status Operator::RevokeWithoutWaiting(const Machine& at, const std::string& key) {
  return Store(at, key, /*spec=*/std::nullopt).status();
}

bool Operator::IsStrictSuccess(const absl::StatusOr<v1::Propagation>& result) {
  if (!result.ok() || result->has_not_in_bucket()) {
    return false;
  }
  return result->pending().empty() && result->unreachable().empty() && result->gone().empty();
}

absl::Status Operator::Cordon(const Machine& node, bool any_region) {
  v1::CordonNodeRequest request;
  request.set_any_region(any_region);
  const auto send = [&request](Cluster& cluster, auto reply) { cluster.Cordon(request, reply); };
  return Call<v1::CordonNodeResponse>(node, any_region ? "nodes cordon --any-region" : "nodes cordon", send).status();
}

absl::Status Operator::Uncordon(const Machine& node) {
  const auto send = [](Cluster& cluster, auto reply) { cluster.Uncordon({}, reply); };
  return Call<v1::UncordonNodeResponse>(node, "nodes uncordon", send).status();
}

absl::Status Operator::Drain(const Machine& at, const std::string& node_id) {
  world_.invariants().OnDrained(node_id);
  const auto send = [&node_id](Cluster& cluster, auto reply) { cluster.Drain(kActor, node_id, reply); };
  return Call<v1::DrainNodeResponse>(at, "nodes drain " + node_id, send).status();
}

absl::Status Operator::Undrain(const Machine& at, const std::string& node_id) {
  const auto send = [&node_id](Cluster& cluster, auto reply) { cluster.Undrain(kActor, node_id, reply); };
  absl::Status status = Call<v1::UndrainNodeResponse>(at, "nodes undrain " + node_id, send).status();
  if (status.ok()) {
    world_.invariants().OnUndrained(node_id);
  }
  return status;
}

absl::Status Operator::FailoverTo(const Machine& at, const std::string& node_id) {
  v1::TransferLeadershipRequest request;
  request.set_node_id(node_id);
  const auto send = [&request](Cluster& cluster, auto reply) { cluster.Transfer(kActor, request, reply); };
  return Call<v1::TransferLeadershipResponse>(at, "failover to " + node_id, send).status();
}

absl::Status Operator::SwitchRegion(const Machine& at, const std::string& region) {
  const auto send = [&region](Cluster& cluster, auto reply) { cluster.SwitchRegion(region, reply); };
  return Call<v1::SwitchRegionResponse>(at, "failover region " + region, send).status();
}

absl::Status Operator::Remove(const Machine& at, const std::string& node_id) {
  const auto send = [&node_id](Cluster& cluster, auto reply) { cluster.Remove(kActor, node_id, reply); };
  absl::Status status = Call<v1::RemoveNodeResponse>(at, "nodes remove " + node_id, send).status();
  if (status.ok()) {
    world_.invariants().OnRemoved(node_id);
  }
  return status;
}

absl::Status Operator::Contact(const Machine& at, const std::string& address) {
  const auto send = [&address](Cluster& cluster, auto reply) { cluster.Contact(address, reply); };
  return Call<v1::ContactNodeResponse>(at, "nodes contact " + address, send).status();
}

absl::Status Operator::UnsafeRecover(const Machine& at) {
  v1::UnsafeRecoverRequest request;
  request.set_cluster_id(at.ClusterId());
  const auto send = [&request](Cluster& cluster, auto reply) { cluster.UnsafeRecover(kActor, request, reply); };
  return Call<v1::UnsafeRecoverResponse>(at, "voters unsafe-recover", send).status();
}

absl::Status Operator::RevokeMembersKey(const Machine& at, const std::string& id) {
  const auto send = [&id](Cluster& cluster, auto reply) { cluster.RevokeMembersKey(kActor, id, reply); };
  return Call<v1::RevokeMembersKeyResponse>(at, "cluster members-key revoke " + id, send).status();
}

v1::ListMembersKeysResponse Operator::MembersKeys(const Machine& at) {
  using Response = v1::ListMembersKeysResponse;
  return Call<Response>(at, "", std::mem_fn(&Cluster::MembersKeys)).value_or(Response());
}

absl::StatusOr<v1::GossipKeyInfo> Operator::InstallGossipKey(const Machine& at, const std::string& key_base64) {
  const auto send = [&key_base64](Cluster& cluster, auto reply) { cluster.InstallKey(kActor, key_base64, reply); };
  AURORA_ASSIGN_OR_RETURN(const auto response, Call<v1::InstallGossipKeyResponse>(at, "keyring install", send));
  return response.key();
}

absl::Status Operator::UseGossipKey(const Machine& at, const std::string& fingerprint) {
  const auto send = [&fingerprint](Cluster& cluster, auto reply) { cluster.UseKey(kActor, fingerprint, reply); };
  return Call<v1::UseGossipKeyResponse>(at, "keyring use " + fingerprint, send).status();
}

absl::Status Operator::RemoveGossipKey(const Machine& at, const std::string& fingerprint) {
  const auto send = [&fingerprint](Cluster& cluster, auto reply) { cluster.RemoveKey(kActor, fingerprint, reply); };
  return Call<v1::RemoveGossipKeyResponse>(at, "keyring remove " + fingerprint, send).status();
}

v1::ListGossipKeysResponse Operator::GossipKeys(const Machine& at) {
  using Response = v1::ListGossipKeysResponse;
  return Call<Response>(at, "", std::mem_fn(&Cluster::Keys)).value_or(Response());
}

double Operator::Metric(const Machine& at, std::string_view series) {
  if (at.control_plane() == nullptr) {
    return kNoSeries;
  }
  for (const prometheus::MetricFamily& family : at.control_plane()->cluster().metrics()->Collect()) {
    for (const prometheus::ClientMetric& metric : family.metric) {
      if (series.starts_with(family.name) && series == SeriesName(family.name, metric)) {
        // Only the member for the family's type differs from zero.
        return metric.gauge.value + metric.counter.value + static_cast<double>(metric.histogram.sample_count);
      }
    }
  }
  return kNoSeries;
}

}  // namespace aurora::clustersim
