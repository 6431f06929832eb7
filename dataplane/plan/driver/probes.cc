#include "dataplane/plan/driver/probes.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <deque>
#include <functional>
#include <future>
#include <utility>

#include "aurora/v1/policy.pb.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/guardrails/config/convert.h"
#include "dataplane/snapshot/builder/discovery.h"
#include "shared/base/status.h"
#include "shared/fields/stored_form.h"
#include "shared/http/url.h"
#include "shared/httpclient/proxy_rules.h"
#include "shared/schema/kinds.h"
#include "shared/schema/probe_findings.h"

namespace aurora::plan {
namespace {

const mcp::Server* McpServerNamed(const model::Catalog& catalog, std::string_view name) {
  return catalog.mcp == nullptr ? nullptr : catalog.mcp->Find(name);
}

bool IsCalledAlike(const model::Provider& a, const model::Provider& b) {
  const auto same = [](const model::Credential& x, const model::Credential& y) {
    return x.header_lines == y.header_lines;
  };
  return a.type == b.type && a.tls == b.tls && a.constant_lines == b.constant_lines && a.base_path == b.base_path &&
         a.ca_file == b.ca_file && snapshot::CanDiscover(a) == snapshot::CanDiscover(b) &&
         std::ranges::equal(a.credentials, b.credentials, same);
}

// A probe neither fetches access tokens nor signs requests.
bool HasPlainCredentials(const model::Provider& server) {
  return !server.client_credential && std::ranges::none_of(server.credentials, [](const model::Credential& one) {
    return one.account != nullptr || one.signer != nullptr;
  });
}

class Prober {
 public:
  Prober(const config::Config& config, bool may_call, const model::Catalog& before,
         std::shared_ptr<const model::Catalog> after, Duration within)
      : keys_(config.storage.encryption_key, config.storage.encryption_key_previous),
        public_only_(!config.admin.allow_private_networks),
        proxies_(httpclient::ProxyRules::Create(config.proxy).value_or(httpclient::ProxyRules())),
        may_call_(may_call),
        before_(before),
        after_(std::move(after)),
        within_(within) {}

  void Start(const v1::ReplayRequest::Row& row) {
    if (row.kind() == schema::kProvider) {
      StartProvider(row);
    } else if (row.kind() == schema::kGuardrail) {
      StartGuardrail(row);
    } else if (row.kind() == schema::kMcpServer) {
      StartMcpServer(row);
    } else if (row.kind() == schema::kWebhook) {
      StartWebhook(row);
    }
  }

  std::vector<Probed> Finish() {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::microseconds(within_.micros());
    for (const std::future<void>& probe : running_) {
      probe.wait_until(deadline);
    }
    cancel_ = true;
    running_.clear();
    return {results_.begin(), results_.end()};
  }

 private:
  void OnThread(const v1::ReplayRequest::Row& row, std::function<void(Probed&)> probe) {
    Probed& out = results_.emplace_back(Probed{&row});
    if (!may_call_) {
      out.unknown = "it was not probed, because that needs the permission to write it";
    } else if (running_.size() == kProbesMax) {
      out.unknown = "it was not probed, because a plan calls at most " + std::to_string(kProbesMax) + " servers";
    } else {
      running_.push_back(std::async(std::launch::async, std::move(probe), std::ref(out)));
    }
  }

  void StartProvider(const v1::ReplayRequest::Row& row) {
    const model::Provider* const old = model::ProviderNamed(before_, row.id());
    const model::Provider* const provider = model::ProviderNamed(*after_, row.id());
    if (provider == nullptr || (old != nullptr && IsCalledAlike(*old, *provider))) {
      return;
    }
    const bool lists = HasPlainCredentials(*provider) && !provider::InfoOf(provider->type).models->path.empty();
    OnThread(row, [=, this](Probed& out) { lists ? ListModels(*provider, old, out) : OnlyConnect(*provider, out); });
  }

  void StartMcpServer(const v1::ReplayRequest::Row& row) {
    const mcp::Server* const old = McpServerNamed(before_, row.id());
    const mcp::Server* const server = McpServerNamed(*after_, row.id());
    if (server != nullptr && (old == nullptr || !IsCalledAlike(old->address, server->address))) {
      OnThread(row, [this, server](Probed& out) { OnlyConnect(server->address, out); });
    }
  }

  // No event is sent, because it might page somebody.
  void StartWebhook(const v1::ReplayRequest::Row& row) {
    v1::WebhookSpec spec;
    if (!spec.ParseFromString(row.value()) || (spec.has_enabled() && !spec.enabled())) {
      return;
    }
    const auto url = crypto::Open(keys_, spec.url().sealed(), row.kind() + "/" + row.id() + "/url");
    model::Provider server;
    server.public_only = public_only_;
    if (url.ok() && snapshot::SetUrl(http::PathOf(url->Reveal()), server).ok()) {
      OnThread(row, [this, server](Probed& out) { OnlyConnect(server, out); });
    }
  }

  void StartGuardrail(const v1::ReplayRequest::Row& row) {
    const auto server_of = [this](std::string_view name, std::string_view url) {
      return snapshot::ConvertWebhook(name, url, public_only_, slots_);
    };
    const absl::StatusOr<guard::Guardrail> guardrail =
        guardspec::ConvertGuardrail(fields::FromStoredForm(row.kind(), row.value()), {keys_, nullptr, server_of});
    if (guardrail.ok() && guardrail->CallsServer()) {
      OnThread(row, [this, copy = *guardrail](Probed& out) { Try(copy, out); });
    } else if (guardrail.ok()) {
      Try(*guardrail, results_.emplace_back(Probed{&row}));
    }
  }

  void Try(const guard::Guardrail& guardrail, Probed& out) const {
    const GuardrailTrial trial = TryGuardrail(guardrail, after_, [&](const steps::Call& call) {
      if (call.signer == nullptr && HasPlainCredentials(*call.server)) {
        return Send(call);
      }
      out.unknown = "it was not probed, because its server needs an access token or a signature";
      return ServerReply();
    });
    if (out.unknown.empty()) {
      out.problem = trial.problem;
      out.guardrail = trial;
    }
  }

  ServerReply Send(const steps::Call& call) const {
    constexpr size_t kResponseBytesMax = size_t{1} << 20;
    const model::Provider& server = *call.server;
    const snapshot::Via* const proxy = ProxyOf(server);
    std::string request(call.request);
    if (proxy != nullptr && !server.tls) {
      request.insert(request.find('\n') + 1, proxy->authorization_line);
      request.insert(request.find(' ') + 1, "http://" + server.authority);
    }
    const auto connection = snapshot::Connect(server, proxy, &cancel_);
    const absl::StatusOr<httpclient::Answer> response =
        connection.ok() ? (*connection)->Send(request, kResponseBytesMax, call.timeout, true) : connection.status();
    crypto::Wipe(request);
    return response.ok() ? ServerReply{response->status, response->body}
                         : ServerReply{.problem = server.authority + ": " + CauseOf(response.status())};
  }

  void OnlyConnect(const model::Provider& server, Probed& out) const {
    if (const auto connection = snapshot::Connect(server, ProxyOf(server), &cancel_); connection.ok()) {
      out.unknown = "its server accepts connections, but the path and the credentials were not tested";
    } else {
      out.problem = "its server cannot be reached: " + CauseOf(connection.status());
      out.failing_server = server.name;
    }
  }

  // Tries each credential.
  void ListModels(const model::Provider& provider, const model::Provider* old, Probed& out) const {
    model::Provider one = provider;
    for (size_t i = 0; i < std::max<size_t>(provider.credentials.size(), 1); ++i) {
      if (i > 0) {
        one.credentials = {provider.credentials[i]};
      }
      const auto models = snapshot::FetchModels(one, ProxyOf(one), &cancel_);
      if (models.ok()) {
        std::vector<std::string>& names = out.models.emplace(models->size());
        std::ranges::transform(*models, names.begin(), &snapshot::DiscoveredModel::id);
      } else if (out.models.has_value() && cancel_) {
        out.unknown = "there was no time to test all of its credentials";
      } else if (MayLackList(provider, old, models.status())) {
        out.unknown = "its server responds, but lists no models, so the path and the credentials were not tested";
        return;
      } else {
        const std::string credential = provider.credentials.size() > 1 ? " with " + one.credentials.front().id : "";
        out.problem = "the probe" + credential + " has failed: " + CauseOf(models.status());
        if (absl::IsPermissionDenied(models.status()) && ListsModels(old)) {
          out.problem += schema::kStoredCredentialWorks;
        }
      }
    }
    out.failing_server = out.models.has_value() ? "" : provider.name;
  }

  // A provider with configured models need not list any, unless it does so at its present address.
  bool MayLackList(const model::Provider& provider, const model::Provider* old, const absl::Status& error) const {
    return !provider.models.empty() && !absl::IsUnavailable(error) && !absl::IsPermissionDenied(error) &&
           !ListsModels(old);
  }

  bool ListsModels(const model::Provider* stored) const {
    return stored != nullptr && snapshot::FetchModels(*stored, ProxyOf(*stored), &cancel_).ok();
  }

  const snapshot::Via* ProxyOf(const model::Provider& server) const {
    return proxies_.For(server.host, server.port, server.tls);
  }

  std::string CauseOf(const absl::Status& error) const {
    return cancel_ ? "no response within " + std::to_string(within_.millis() / 1000) + " s"
                   : std::string(Std(error.message()));
  }

  const crypto::SealKeys keys_;
  const bool public_only_;
  const httpclient::ProxyRules proxies_;
  const bool may_call_;
  const model::Catalog& before_;
  const std::shared_ptr<const model::Catalog> after_;
  const Duration within_;
  snapshot::Slots slots_;
  std::atomic<bool> cancel_{false};
  std::deque<Probed> results_;              // each belongs to its probe until that has ended
  std::vector<std::future<void>> running_;  // destroying one waits for its thread
};

}  // namespace

std::vector<Probed> Probe(const config::Config& config, const v1::ReplayRequest& request, const model::Catalog& before,
                          const std::shared_ptr<const model::Catalog>& after, Duration within) {
  Prober prober(config, request.probe(), before, after, within);
  for (const v1::ReplayRequest::Row& row : request.rows()) {
    if (row.has_value()) {
      prober.Start(row);
    }
  }
  return prober.Finish();
}

}  // namespace aurora::plan
