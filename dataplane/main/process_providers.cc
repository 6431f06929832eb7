// Process, the providers: what it tells operators about them, and how it asks them for their models.
#include "dataplane/main/process.h"
#include "dataplane/server/upstream/outbound_proxy.h"
#include "shared/log/log.h"

namespace aurora::server {

// The loops have no policy yet, so they report nothing before metering_ is there.
void Process::WatchProviders() {
  provider_watch_ = std::make_unique<ProviderWatch>([this](const ProviderNews& news) {
    news.bad ? log::Warn(news.text, {{"event", news.type}}) : log::Info(news.text, {{"event", news.type}});
    if (news.lasts) {
      return;
    }
    metering_->SaveEvent(news.bad ? "warning" : "info", std::string(news.type), news.text);
    if (!news.hint.provider.empty()) {
      HearHint(news.hint);  // on the loop that reported it, it changes nothing
      limits_->TellNodes(news.hint);
    }
  });
}

// What a loop tells each second.
void Process::WatchTrouble(Worker::Options& worker) {
  worker.on_failures = [this](const model::Provider& provider, std::string_view model, uint64_t failures) {
    provider_watch_->Failed(provider, model, failures, uv::Loop::Now());
  };
  worker.on_credential = [this](const model::Provider& provider, std::string_view credential,
                                const health::CredentialReport& report) {
    provider_watch_->CredentialAnswered(provider, credential, report, uv::Loop::Now());
  };
  worker.on_refused = [this](std::string_view address, uint64_t requests) {
    key_watch_.Refused(address, requests, uv::Loop::Now());
  };
}

// Runs on any thread, once all workers are there.
void Process::HearHint(const health::Hint& hint) {
  for (const auto& worker : workers_) {
    worker->Hear(hint);
  }
}

std::function<std::optional<snapshot::Via>(const model::Provider&)> Process::ProxyFor() const {
  auto proxy = upstream::OutboundProxy::Create(config_.proxy);
  if (!proxy.ok()) {  // cannot happen, because StartWorkers has accepted the same value
    return {};
  }
  return [proxy = *std::move(proxy)](const model::Provider& provider) {
    const upstream::ProxyServer* server = proxy.For(provider);
    return server == nullptr ? std::nullopt
                             : std::optional(snapshot::Via{server->host, server->port, server->authorization_line});
  };
}

snapshot::TokenKeeperOptions Process::TokenOptions() {
  snapshot::TokenKeeperOptions options;
  options.via = ProxyFor();
  options.on_token = [this](const std::string& account, const std::string& token) {
    std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {
      reader_->SetToken(account, token);
    }
  };
  options.on_change = [](const std::string& provider, const std::string& error) {
    error.empty() ? log::Info("a provider's access token can be fetched again", {{"provider", provider}})
                  : log::Warn("a provider's access token cannot be fetched", {{"provider", provider}, {"why", error}});
  };
  return options;
}

snapshot::DiscoveryOptions Process::DiscoveryOptions() {
  snapshot::DiscoveryOptions discovery;
  discovery.on_models = [this](const std::string& provider, const std::vector<snapshot::DiscoveredModel>& models) {
    std::vector<std::string> names;
    names.reserve(models.size());
    for (const snapshot::DiscoveredModel& m : models) {
      names.push_back(m.id);
    }
    metering_->SaveDiscovered(provider, std::move(names));
    std::lock_guard lock(mutex_);
    if (reader_ != nullptr) {
      reader_->SetDiscovered(provider, models);
    }
  };
  discovery.via = ProxyFor();
  discovery.on_change = [](const snapshot::ProviderDiscovery& list) {
    list.error.empty()
        ? log::Info("a provider's list of models can be read again",
                    {{"provider", list.provider}, {"models", list.models}})
        : log::Warn("a provider's list of models cannot be read", {{"provider", list.provider}, {"why", list.error}});
  };
  discovery.on_failing = [this](const std::vector<snapshot::ProviderDiscovery>& failing) {
    std::vector<metering::ListError> errors;
    errors.reserve(failing.size());
    for (const snapshot::ProviderDiscovery& list : failing) {
      errors.push_back({list.provider, list.error});
    }
    metering_->SaveListErrors(std::move(errors));
  };
  return discovery;
}

}  // namespace aurora::server
