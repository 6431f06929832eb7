#include "controlplane/signin/driver/service.h"

#include <utility>

#include "absl/strings/str_join.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/signin/driver/fetch.h"
#include "controlplane/signin/driver/policy.h"
#include "shared/config/openid/trusted_proxies.h"
#include "shared/config/secret_file.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"

namespace aurora::signin {
namespace {

constexpr Duration kQueuedMax = Duration::Seconds(3);

std::string AuditedAddress(const config::Config& config, const std::string& address) {
  return config.server.record_client_addresses ? address : "";
}

}  // namespace

Service::Service(uv::Mailbox& mailbox, const admin::Deps& deps)
    : mailbox_(mailbox),
      deps_(deps),
      keys_(deps.config->storage.encryption_key, deps.config->storage.encryption_key_previous),
      server_(SettingsOf(*deps.config), keys_, *this) {}

template <class Result>
void Service::Deliver(Done<Result> done, Result result) {
  (void)mailbox_.Post([this, done = std::move(done), result = std::move(result)] {
    if (!stopped_) {
      done(result);
    }
  });
}

void Service::Serve(channel::Server& channel, admin::Handlers& handlers, UsageReader read_usage) {
  handlers_ = &handlers;
  read_usage_ = std::move(read_usage);
  channel.Serve(channel::Service::kSignIn, std::bind_front(&Service::OnCall, this));
}

void Service::Tick() {
  if (const auto file = config::FindSecretFile(*deps_.config, "server.oauth.client_secret"); file != nullptr) {
    server_.SetClientSecret(file->value());
  }
  server_.Tick();
}

void Service::OnCall(const std::string& call, const channel::Reply& reply) {
  auto request = Decode<Request>(call);
  if (draining_) {
    reply(Encode(TryAgain("This node is shutting down. Try again.")));
    return;
  }
  request.address =
      config::ClientAddress(deps_.config->server.sign_in.trusted_proxies, request.address, request.forwarded_for);
  request.forwarded_for.clear();
  ++running_;
  server_.Serve(request, [this, reply](const Response& response) {
    reply(Encode(response));
    EndRequest();
  });
}

void Service::HandleCalls(peers::Dispatcher& calls) {
  calls.Handle(peers::kSignIn, [this](const std::string& request, const admin::Reply<std::string>& reply) {
    if (draining_) {
      reply(peers::UnsupportedCall());
      return;
    }

    ++running_;
    server_.OnPeerMessage(request, [this, reply](const std::string& answer) {
      reply(answer);
      EndRequest();
    });
  });
}

void Service::EndRequest() {
  if (--running_ == 0 && drained_) {
    (void)mailbox_.Post(std::exchange(drained_, nullptr));
  }
}

void Service::Drain(std::function<void()> done) {
  draining_ = true;
  drained_ = std::move(done);
  ++running_;
  EndRequest();
}

void Service::Stop() {
  stopped_ = true;
  for (auto& [name, queue] : queues_) {
    queue.Stop();
  }
}

std::string Service::RandomBytes(size_t count) {
  return crypto::RandomBytes(count);
}

void Service::Fetch(HttpCall call, Done<HttpReply> done) {
  if (call.lane == Lane::kRefresh || call.lane == Lane::kSignIn) {
    done = [this, next = std::move(done)](const HttpReply& reply) {
      metrics_->CountProviderRequest(reply);
      next(reply);
    };
  }
  const size_t threads = call.lane == Lane::kRefresh ? 8 : call.lane == Lane::kClientDocument ? 1 : 4;
  traffic::Worker& queue = queues_.try_emplace({call.lane, call.queue}, 16 * threads, threads).first->second;
  traffic::Worker::Task task = [this, call = std::move(call), done = std::move(done),
                                until = uv::Loop::Now() + kQueuedMax](bool run) mutable {
    Deliver(std::move(done), run && uv::Loop::Now() < until ? FetchNow(call, deps_.config->proxy, stopped_)
                                                            : HttpReply{0, "earlier requests still wait for it"});
  };
  if (!queue.Post(task)) {
    task(false);
  }
}

void Service::LiveNodes(Done<std::vector<std::string>> done) {
  const auto on_nodes = [this, done = std::move(done)](const absl::StatusOr<std::vector<std::string>>& live) {
    std::vector<std::string> others = live.value_or(std::vector<std::string>());
    std::erase(others, deps_.config->cluster.node_id);
    Deliver(done, std::move(others));
  };
  deps_.cluster == nullptr ? on_nodes(std::vector<std::string>()) : deps_.cluster->LiveNodes(on_nodes);
}

void Service::Ask(const std::string& node, std::string message, Duration within, Done<std::string> done) {
  const auto on_answers = [this, done = std::move(done)](const admin::PeerAnswers& answers) {
    Deliver(done, answers.size() == 1 ? answers.front().second.value_or("") : std::string());
  };
  deps_.cluster == nullptr ? on_answers({})
                           : deps_.cluster->CallNodes(node, peers::kSignIn.Within(within), message, on_answers);
}

void Service::ReadPolicy(const std::string& person, const std::string& resource, Done<absl::StatusOr<Policy>> done) {
  using Result = absl::StatusOr<Policy>;
  const auto policy = std::make_shared<Result>();
  deps_.store->Read(
      [=, this](store::Reader& reader) {
        return (*policy = LoadPolicy(reader, keys_, person, resource, UnixMs() / 1000)).status();
      },
      [=, this](const absl::Status& status) {
        if (!status.ok()) {
          log::Warn("sign-in cannot read the policy", {{"error", status}});
        }
        Deliver<Result>(done, status.ok() ? *policy : Unavailable("This node cannot read its policy. Try again."));
      });
}

void Service::IsKeyMissing(const std::string& name, Done<bool> done) {
  deps_.store->Read(
      [name](store::Reader& reader) {
        const absl::StatusOr<admin::KeysByName> found = admin::FindUsableKeys(reader, {name});
        return found.ok() && found->empty() ? NotFound(name) : found.status();
      },
      [this, done](const absl::Status& status) { Deliver<bool>(done, absl::IsNotFound(status)); });
}

// Through the admin API, which passes the call from a leaf to its hub and notes it in the audit log.
void Service::EndSession(const Access& access, int64_t keep_until_s, const std::string& address,
                         Done<absl::Status> done) {
  constexpr int64_t kClockMarginSeconds = 3600;
  v1::SignOutPersonRequest request;
  request.set_name("/" + access.person);
  if (access.session.id != 0) {
    request.mutable_only_session()->set_id(access.session.id);
    request.mutable_only_session()->set_keep_until_unix_s(keep_until_s + kClockMarginSeconds);
  }
  admin::Caller caller;
  caller.actor = "person:" + access.person;
  caller.address = AuditedAddress(*deps_.config, address);
  admin::Reply<v1::SignOutPersonResponse> reply = [this, done = std::move(done)](const auto& response) {
    Deliver(done, response.status());
  };
  admin::Serve(*handlers_, caller, request, std::move(reply));
}

void Service::RecordPersonalKey(const std::string& person, const PersonalKey& key, const std::string& address,
                                Done<absl::Status> done) {
  v1::RecordPersonalKeyRequest request;
  request.set_person(person);
  v1::PersonalKey& stored = *request.mutable_key();
  stored.set_id(key.session.id);
  stored.set_since_ms(key.session.since_ms);
  stored.set_name(key.name);
  stored.set_hint(key.hint);
  stored.set_created_unix_s(key.created_s);
  stored.set_expires_unix_s(key.expires_s);

  admin::Reply<v1::RecordPersonalKeyResponse> reply = [this, done = std::move(done)](const auto& response) {
    Deliver(done, response.status());
  };
  admin::Serve(*handlers_, {"person:" + person, AuditedAddress(*deps_.config, address)}, request, std::move(reply));
}

void Service::ReadUsage(const std::string& person, Done<std::string> done) {
  read_usage_(person, [this, done = std::move(done)](const std::string& body) { Deliver(done, body); });
}

void Service::Report(Event event, const std::string& person, const std::string& detail) {
  const auto warn = [this](const std::string& warning) {
    const std::lock_guard lock(mutex_);
    if (std::exchange(idp_warning_, warning).empty() && !warning.empty()) {
      log::Warn(warning);
    }
  };
  metrics_->Count(event);
  switch (event) {
    case Event::kSignedIn:
      log::Info("a person has signed in", {{"person", person}, {"client", detail}});
      break;
    case Event::kSignInFailed:
      log::Info("a sign-in has failed", {{"person", person}, {"why", detail}});
      break;
    case Event::kRefreshRejected:
      log::Info("a session was not refreshed", {{"person", person}, {"why", detail}});
      break;
    case Event::kReuse:
      log::Warn("a session has ended because a token was used twice", {{"person", person}, {"what", detail}});
      break;
    case Event::kClientUnreachable:
      log::Warn("an MCP client's metadata cannot be read; with server.oauth.client_metadata = false clients register",
                {{"why", detail}});
      break;
    case Event::kNoRefreshToken:
      warn(
          "sign-in: the identity provider issues no refresh token, so a session lasts 12 hours, also for a disabled "
          "account; allow offline access for the client");
      break;
    case Event::kUnconfirmed:
      warn("sign-in: the latest refresh was not confirmed. " + detail);
      break;
    case Event::kRefreshed:
      warn("");
      break;
  }
}

std::vector<std::string> Service::Warnings() const {
  std::vector<std::string> warnings;
  if (deps_.config->server.sign_in.personal_key_lifetime > Duration()) {
    warnings.emplace_back(
        "sign-in: a personal key works until it expires, also for a disabled account; `aurora-ctl people sign-out` "
        "ends it");
  }
  const std::lock_guard lock(mutex_);
  if (!idp_warning_.empty()) {
    warnings.push_back(idp_warning_);
  }
  return warnings;
}

}  // namespace aurora::signin
