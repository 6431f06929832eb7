// The state of the providers: what is configured, which models they have reported, and how the data plane finds them.
#include <set>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/own_providers.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/provider_problems.h"
#include "controlplane/admin/usage/recent_traffic.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/service/on_worker.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

using Status = v1::GetProviderStatusResponse;

absl::Status ListProviders(const config::Config& config, store::Reader& reader, Status* out) {
  std::set<std::string> shadowing;
  for (const config::ProviderConfig& p : config.providers) {
    if (OwnProviderInEffect(config, reader, p.name) == nullptr) {
      continue;
    }
    v1::ProviderStatus* s = out->add_providers();
    s->set_name(p.name);
    s->set_source("environment");
    s->set_enabled(true);
    s->set_credentials(p.api_key.empty() ? 0 : 1);
    shadowing.insert(p.name);
  }
  AURORA_ASSIGN_OR_RETURN(auto entries, reader.List(schema::kProvider, "", store::kListMax));
  for (const store::Entry& e : entries) {
    if (shadowing.count(e.id) > 0) {
      continue;
    }
    AURORA_ASSIGN_OR_RETURN(auto spec, DecodeStored<v1::ProviderSpec>(*e.resolved));
    v1::ProviderStatus* s = out->add_providers();
    s->set_name(spec.name());
    s->set_source("stored");
    s->set_enabled(spec.enabled());
    s->set_credentials(spec.credentials_size());
  }
  return absl::OkStatus();
}

// Without an answer the fields stay empty: the rest is true all the same, and the node's status tells the trouble.
void FillSeen(const config::Config& config, bool models, Status* out) {
  v1::DataPlaneCall call;
  call.mutable_list_providers()->set_with_models(models);
  call.mutable_list_providers()->set_with_causes(true);
  const auto json = traffic::CallDataPlane(config, call);
  Status seen;
  if (!json.ok() || !protojson::FromJsonText(*json, &seen).ok()) {
    return;
  }
  if (seen.has_served_models() || seen.providers().empty()) {
    out->set_served_models(seen.served_models());
  }
  for (v1::ProviderStatus& provider : *out->mutable_providers()) {
    for (v1::ProviderStatus& one : *seen.mutable_providers()) {
      if (one.name() == provider.name()) {
        provider.MergeFrom(one);
      }
    }
  }
}

void FillTrafficAndProblems(const std::string& path, int64_t unix_ms, Status* out) {
  // Without a readable log the rates stay unset, and the rest is true all the same.
  traffic::FillRecentTraffic(path, unix_ms * 1000, out).IgnoreError();
  for (v1::ProviderStatus& provider : *out->mutable_providers()) {
    traffic::ExplainProblems(traffic::IsUnreachable(provider), &provider);
  }
}

}  // namespace

void TrafficCalls::Handle(const Caller&, const v1::GetProviderStatusRequest& r, Reply<Status> reply) {
  if (r.cluster()) {
    HandleForCluster(r, std::move(reply));
    return;
  }
  // Runs on the store's thread first, then on the worker's.
  ReplyFromStore<Status>(
      *deps_.store,
      [this, reply, models = r.models()](absl::StatusOr<Status> stored) {
        if (!stored.ok()) {
          reply(stored.status());
          return;
        }
        OnWorker<Status>(worker_, reply,
                         [path = deps_.traffic_path, &config = *deps_.config, &unix_ms = deps_.unix_ms, models,
                          out = *std::move(stored)]() mutable -> absl::StatusOr<Status> {
                           AURORA_RETURN_IF_ERROR(traffic::FillDiscovered(path, &out));
                           FillSeen(config, models, &out);
                           FillTrafficAndProblems(path, unix_ms(), &out);
                           return std::move(out);
                         });
      },
      [config = deps_.config](store::Reader& reader, Status* out) { return ListProviders(*config, reader, out); });
}

void TrafficCalls::Handle(const Caller&, const v1::TestProviderRequest& r, Reply<v1::TestProviderResponse> reply) {
  using Response = v1::TestProviderResponse;
  const std::string& name = r.name();
  if (name.empty() || std::any_of(name.begin(), name.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; })) {
    reply(InvalidArgument("name: is required, without control characters"));
    return;
  }
  OnWorker<Response>(trials_, std::move(reply), [&config = *deps_.config, name]() -> absl::StatusOr<Response> {
    v1::DataPlaneCall call;
    call.set_test_provider(name);
    AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
    Response out;
    AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
    return out.keys().empty() ? absl::StatusOr<Response>(NotFound("the data plane of this node uses no provider \"" +
                                                                  name.substr(0, 100) + "\"; is it disabled?"))
                              : out;
  });
}

}  // namespace aurora::admin
