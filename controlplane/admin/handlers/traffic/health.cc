// The health of providers and their models in the whole cluster: the circuits of all nodes, and the recent attempts.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/access/call_codec.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/provider_problems.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/peers/calls.h"
#include "controlplane/service/on_worker.h"
#include "controlplane/verdicts/providers.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {

struct ClusterHealth {
  v1::GetProviderStatusResponse status;
  sums::Groups attempts;  // by provider and model
};

namespace {

constexpr int64_t kRecentS = 15 * 60;

struct Attempts {
  int64_t all = 0;
  int64_t failed = 0;
};

// `model` null: of all models.
Attempts AttemptsOf(const sums::Groups& groups, const std::string& provider, const std::string* model) {
  Attempts out;
  for (auto at = groups.lower_bound({provider, model == nullptr ? "" : *model});
       at != groups.end() && at->first.front() == provider && (model == nullptr || at->first.back() == *model); ++at) {
    out.all += at->second[sums::kAttempts];
    out.failed += at->second[sums::kFailedAttempts];
  }
  return out;
}

// A few failures are normal.
const char* HealthOf(Attempts attempts, bool any_open) {
  if (attempts.all == 0) {
    return any_open ? "failing" : "idle";
  }
  if (2 * attempts.failed > attempts.all) {
    return "failing";
  }
  return any_open || 20 * attempts.failed >= attempts.all ? "degraded" : "healthy";
}

// A provider in the settings of a node may be missing on the others.
void AddProvidersOf(const v1::GetProviderStatusResponse& seen, v1::GetProviderStatusResponse* all) {
  for (const v1::ProviderStatus& provider : seen.providers()) {
    if (!std::ranges::contains(all->providers(), provider.name(), &v1::ProviderStatus::name)) {
      v1::ProviderStatus& added = *all->add_providers();
      added.set_name(provider.name());
      added.set_source(provider.source());
      added.set_enabled(provider.enabled());
      added.set_credentials(provider.credentials());
    }
  }
}

// The worst that a node reports counts, and the longest list of models.
void MergeDiscovery(const v1::ProviderStatus& seen, v1::ProviderStatus& all) {
  all.set_discovered_models(std::max(all.discovered_models(), seen.discovered_models()));
  all.set_answers_after_ms(std::max(all.answers_after_ms(), seen.answers_after_ms()));
  if (all.discovery_error().empty()) {
    all.set_discovery_error(seen.discovery_error());
  }
}

// Each node judges the servers of a pool by its own requests. The worst state counts.
void MergeServers(const std::string& node_id, const v1::ProviderStatus& seen, v1::ProviderStatus& all) {
  std::map<std::string, v1::PoolServer*> by_address;
  for (v1::PoolServer& server : *all.mutable_servers()) {
    by_address[server.address()] = &server;
  }
  for (const v1::PoolServer& server : seen.servers()) {
    v1::PoolServer*& merged = by_address[server.address()];
    if (merged == nullptr) {
      merged = all.add_servers();
      merged->set_address(server.address());
      merged->set_state("healthy");
    }
    if (verdicts::RankOfServer(server) > verdicts::RankOfServer(*merged)) {
      merged->set_state(server.state());
      merged->set_reason(server.reason());
      merged->clear_nodes();
    }
    if (server.state() == merged->state() && server.state() != "healthy") {
      merged->add_nodes(node_id);
    }
    merged->set_running_requests(merged->running_requests() + server.running_requests());
    merged->set_first_token_ms(std::max(merged->first_token_ms(), server.first_token_ms()));
    *merged->mutable_verdict() = verdicts::JudgeServer(*merged);
  }
}

// Retries and clients that give up hide the trouble of a pool's servers from the count of failed attempts.
void LowerHealthByServers(v1::ProviderStatus& provider) {
  const auto is_hung = [](const v1::PoolServer& server) { return server.state() == "hung"; };
  if (!provider.enabled() || std::ranges::none_of(provider.servers(), verdicts::IsAvoided)) {
    return;
  }
  if (std::ranges::all_of(provider.servers(), is_hung)) {
    provider.set_health("failing");
  } else if (provider.health() != "failing") {
    provider.set_health("degraded");
  }
}

void AddCircuits(const std::string& node_id, const v1::GetProviderStatusResponse& seen,
                 v1::GetProviderStatusResponse* all) {
  *all->add_by_node() = traffic::TrafficOfNode(node_id, seen);
  std::map<std::string_view, const v1::ProviderStatus*> by_name;
  for (const v1::ProviderStatus& provider : seen.providers()) {
    by_name[provider.name()] = &provider;
  }
  for (v1::ProviderStatus& provider : *all->mutable_providers()) {
    const auto found = by_name.find(provider.name());
    if (found == by_name.end()) {
      continue;
    }
    provider.add_only_on(node_id);
    MergeDiscovery(*found->second, provider);
    MergeServers(node_id, *found->second, provider);
    traffic::MergeFailures(*found->second, &provider);
    if (traffic::IsUnreachable(*found->second)) {
      provider.add_unreachable_from(node_id);
    }
    std::set<std::string> failing(provider.failing_models().begin(), provider.failing_models().end());
    failing.insert(found->second->failing_models().begin(), found->second->failing_models().end());
    provider.mutable_failing_models()->Assign(failing.begin(), failing.end());
  }
}

void Judge(const std::string& self, const PeerAnswers& answers, ClusterHealth* health) {
  std::vector<std::pair<std::string, v1::GetProviderStatusResponse>> nodes = {{self, health->status}};
  for (const auto& [node_id, answer] : answers) {
    if (v1::GetProviderStatusResponse seen; answer.ok() && seen.ParseFromString(*answer)) {
      AddProvidersOf(seen, &health->status);
      nodes.emplace_back(node_id, std::move(seen));
    }
  }
  for (v1::ProviderStatus& provider : *health->status.mutable_providers()) {
    provider.clear_servers();  // This node's own are among those that are merged.
  }
  for (const auto& [node_id, seen] : nodes) {
    AddCircuits(node_id, seen, &health->status);
  }

  std::set<std::string> usable_somewhere;
  for (const v1::NodeTraffic& node : health->status.by_node()) {
    for (const v1::NodeTraffic::Link& link : node.providers()) {
      if (link.state() != "unreachable") {
        usable_somewhere.insert(link.provider());
      }
    }
  }

  for (v1::ProviderStatus& provider : *health->status.mutable_providers()) {
    const Attempts attempts = AttemptsOf(health->attempts, provider.name(), nullptr);
    const bool any_open = !provider.unreachable_from().empty() || !provider.failing_models().empty();
    provider.set_attempts(attempts.all);
    provider.set_failed_attempts(attempts.failed);
    provider.set_health(provider.enabled() ? HealthOf(attempts, any_open) : "disabled");

    const bool unreachable = !provider.unreachable_from().empty() && !usable_somewhere.contains(provider.name());
    if (provider.health() == "failing" && attempts.all == 0 && !unreachable && provider.failing_models().empty()) {
      provider.set_health("degraded");  // Only some nodes have lost it.
    }
    LowerHealthByServers(provider);
    traffic::ExplainProblems(unreachable, &provider);
    *provider.mutable_verdict() = verdicts::JudgeProvider(provider);
    if (provider.source() != "environment" || provider.only_on_size() == health->status.by_node_size()) {
      provider.clear_only_on();
    }
  }
}

void AddHealth(const ClusterHealth& health, v1::ListServedModelsResponse* out) {
  std::map<std::string_view, const v1::ProviderStatus*> providers;
  for (const v1::ProviderStatus& provider : health.status.providers()) {
    providers[provider.name()] = &provider;
  }
  for (v1::ServedModel& model : *out->mutable_models()) {
    const auto found = providers.find(model.provider());
    const v1::ProviderStatus& provider =
        found == providers.end() ? v1::ProviderStatus::default_instance() : *found->second;
    const auto& failing = provider.failing_models();
    const Attempts attempts = AttemptsOf(health.attempts, model.provider(), &model.model());
    model.set_attempts(attempts.all);
    model.set_failed_attempts(attempts.failed);
    const bool any_open = !provider.unreachable_from().empty() ||
                          std::find(failing.begin(), failing.end(), model.model()) != failing.end();
    if (model.health().empty()) {
      model.set_health(HealthOf(attempts, any_open));
    }
    *model.mutable_verdict() = verdicts::JudgeHealth(model.health());
  }
  *out->mutable_nodes() = health.status.nodes();
}

}  // namespace

void TrafficCalls::FindHealth(bool models, Reply<ClusterHealth> reply) {
  const auto health = std::make_shared<ClusterHealth>();
  const auto with_circuits = [this, reply, health](PeerAnswers answers) {
    OnWorker(worker_, reply, [this, health, answers = std::move(answers)] {
      Judge(deps_.config->cluster.node_id, answers, health.get());
      return absl::StatusOr<ClusterHealth>(std::move(*health));
    });
  };
  const auto with_attempts = [this, reply, health,
                              with_circuits](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
    if (!report.ok()) {
      reply(report.status());
      return;
    }
    health->attempts = (*report)->groups;
    health->status.mutable_nodes()->Add((*report)->nodes.begin(), (*report)->nodes.end());
    if (deps_.cluster == nullptr) {
      with_circuits({});
    } else {
      deps_.cluster->CallNodes("", peers::kForwarded.Within(peers::kQueryTimeout),
                               EncodeCall({}, "GetProviderStatus", ""), with_circuits);
    }
  };
  v1::GetProviderStatusRequest own;
  own.set_models(models);
  Handle({}, own, [this, reply, health, with_attempts](absl::StatusOr<v1::GetProviderStatusResponse> status) {
    if (!status.ok()) {
      reply(status.status());
      return;
    }
    v1::GetUsageSummaryRequest recent;
    recent.set_group_by("provider,model");
    recent.mutable_since()->set_seconds(deps_.unix_ms() / 1000 - kRecentS);
    health->status = *std::move(status);
    services_.usage().Summarize(recent, {.latencies = false}, with_attempts);
  });
}

void TrafficCalls::HandleForCluster(const v1::GetProviderStatusRequest& r, Reply<v1::GetProviderStatusResponse> reply) {
  FindHealth(r.models(), [r, reply = std::move(reply)](absl::StatusOr<ClusterHealth> health) mutable {
    if (health.ok() && !r.by_node()) {
      health->status.clear_by_node();
    }
    health.ok() ? reply(std::move(health->status)) : reply(health.status());
  });
}

void TrafficCalls::Handle(const Caller&, const v1::ListServedModelsRequest& r,
                          Reply<v1::ListServedModelsResponse> reply) {
  using Response = v1::ListServedModelsResponse;
  // FindHealth replies on the worker's thread, which may wait for the data plane.
  const auto list = [this, r](const absl::StatusOr<ClusterHealth>& health) -> absl::StatusOr<Response> {
    AURORA_RETURN_IF_ERROR(health.status());
    v1::DataPlaneCall call;
    call.mutable_list_models();
    AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(*deps_.config, call));
    Response out;
    AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out, {.max_bytes = traffic::kAnswerBytesMax}).status());
    AddHealth(*health, &out);
    AURORA_RETURN_IF_ERROR(Arrange(QueryOf(r, "id"), &out));
    return out;
  };
  FindHealth(false, [list, reply = std::move(reply)](const absl::StatusOr<ClusterHealth>& health) mutable {
    reply(list(health));
  });
}

}  // namespace aurora::admin
