#include "dataplane/main/provider_wiring.h"

#include <utility>

#include "dataplane/server/upstream/outbound_proxy.h"
#include "dataplane/telemetry/metering/earlier_run.h"
#include "shared/log/log.h"

namespace aurora::server {

ProviderTrials::Via ProxyFor(const config::Config& config) {
  auto proxy = upstream::OutboundProxy::Create(config.proxy);
  if (!proxy.ok()) {  // cannot happen, because the loops were started with the same value
    return {};
  }
  return [proxy = *std::move(proxy)](const model::Provider& provider) {
    const upstream::ProxyServer* server = proxy.For(provider);
    return server == nullptr ? std::nullopt
                             : std::optional(snapshot::Via{server->host, server->port, server->authorization_line});
  };
}

// NOLINTNEXTLINE(readability-function-size): each parameter is another feature that this one uses
ProviderWiring::ProviderWiring(const config::Config& config, uv::Loop& loop, const Workers& workers,
                               const PublishedSnapshots& snapshots, const MeteringWiring& metering,
                               limits::Driver& limits, ControlCalls& calls)
    : config_(config), loop_(loop), workers_(workers), snapshots_(snapshots), metering_(metering), limits_(limits) {
  calls.Add(DataPlaneCall::kTestProvider, std::bind_front(&ProviderWiring::ServeTrial, this));
}

void ProviderWiring::Wire(Worker::Options& worker) {
  worker.on_breaker = [this](const model::Provider& provider, std::string_view model, bool open) {
    watch_.BreakerChanged(provider, model, open);
  };
  worker.failed_before = [this](const model::Provider& provider, std::string_view model) {
    return watch_.Failing(provider, model);
  };
  worker.server.exchange.on_unknown_model = [this](const model::Provider& provider, std::string_view model) {
    watch_.ModelUnknown(provider, model, uv::Loop::Now());
  };
  worker.server.exchange.corrections = corrections_;
  worker.on_failures = [this](const model::Provider& provider, std::string_view model, uint64_t failures) {
    watch_.Failed(provider, model, failures, uv::Loop::Now());
  };
  worker.on_credential = [this](const model::Provider& provider, std::string_view credential,
                                const health::CredentialReport& report) {
    watch_.CredentialAnswered(provider, credential, report, uv::Loop::Now());
  };
}

void ProviderWiring::RecallEarlierRun() {
  if (const auto events = metering::LoadEvents(config_.storage.state_dir + "/traffic.db"); events.ok()) {
    for (const metering::DataPlaneEvent& event : *events) {
      watch_.Recall(event.type, event.text);
    }
  }
}

void ProviderWiring::Look(const pool::Pools& pools, Instant now) {
  watch_.Look(now);
  for (pool::News& news : server_watch_.Look(pools, now)) {
    Report({news.avoided, news.avoided ? "server_avoided" : "server_working", std::move(news.text), {}});
  }
}

void ProviderWiring::Report(const ProviderNews& news) const {
  news.bad ? log::Warn(news.text, {{"event", news.type}}) : log::Info(news.text, {{"event", news.type}});
  if (news.lasts) {
    return;
  }
  metering_.writer().SaveEvent(news.bad ? "warning" : "info", std::string(news.type), news.text);
  if (!news.hint.provider.empty()) {
    workers_.Hear(news.hint);  // on the loop that reported it, it changes nothing
    limits_.TellNodes(news.hint);
  }
}

void ProviderWiring::ServeTrial(const DataPlaneCall& call, const channel::Reply& reply) {
  const std::shared_ptr<const model::Catalog> catalog = snapshots_.Catalog();
  if (catalog == nullptr) {
    reply(NoPolicyYet());
    return;
  }
  if (trials_ == nullptr) {
    trials_ = std::make_unique<ProviderTrials>(loop_, ProxyFor(config_));
  }
  trials_->Run(catalog, call.test_provider(), reply);
}

}  // namespace aurora::server
