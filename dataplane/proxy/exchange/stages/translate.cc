#include "dataplane/proxy/exchange/stages/translate.h"

#include <algorithm>
#include <memory>

#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/attempts/correcting.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/native_route.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/state/memory.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/file_fetch/fetch.h"
#include "shared/base/node_tag.h"

namespace aurora::exchange {
namespace {

// As translation::Needed, of the body with the parameters `added`. That only looks up members and searches for names.
// So in place of a long conversation it gets the settings, followed by the abridged body.
bool NeedsTranslation(const ClientRequest& request, std::string_view added, const translation::Task& task) {
  constexpr size_t kReadBytesMax = size_t{1} << 20;
  const bool abridges = !request.bulk().empty() && task.abridged.size() < task.body.size() &&
                        task.route->action == routes::Action::kGenerate;
  if (added.empty() && !(abridges && task.body.size() > kReadBytesMax)) {
    return translation::Needed(task);
  }

  llm::HollowObject settings = request.Hollow();
  settings.MergeDefaults(added);
  const auto [front, bulk, back] = settings.Pieces();
  const std::string text =
      abridges ? std::string(settings.text()).append(task.abridged) : std::string(front).append(bulk).append(back);
  translation::Task probe = task;
  probe.body = text;
  probe.abridged = {};
  return translation::Needed(probe);
}

}  // namespace

// It runs again after the files that the provider needs have been fetched, or after a route has refused the request.
Next Translate::Run(Outbox& out) {
  constexpr uint64_t kTranslateBytesMax = uint64_t{64} << 10;  // on the loop, in a few milliseconds at worst
  ClientRequest& request = client_.request;
  Attempt& attempt = *upstream_.attempt();

  // A provider that has responded to /responses with 404 gets Chat Completions for a while.
  if (context_.health->LacksResponses(attempts_.provider()->slot, context_.now)) [[unlikely]] {
    if (translation::MayFallBackToChat(TranslationTaskOf(client_, routing_)) && !request.MayBelongToOtherAccount(404)) {
      routing_.without_responses |= attempts_.target_bit();
    }
  }

  // The route, the target's defaults and known corrections decide whether anything must change.
  attempt.translation = nullptr;
  translation::Task task = TranslationTaskOf(client_, routing_);
  NativeRoute(client_, routing_, upstream_).Plan(task);
  const model::TargetDefaults* const defaults = attempts_.defaults();
  if (defaults != nullptr) {
    task.drop_fields = defaults->drop_fields;
  }
  if (const model::Model* const listed = attempts_.model(); listed != nullptr) {
    task.base_model = listed->base_model;
  }
  const bool has_defaults = defaults != nullptr && task.route->action == routes::Action::kGenerate;
  const std::string added = has_defaults ? NativeRoute::PlanDefaults(*defaults, request.Hollow().text(), task) : "";
  if (const Correcting correcting(client_, routing_, upstream_); correcting.MayApply()) [[unlikely]] {
    correcting.AddTo(task);
  }
  if (!NeedsTranslation(request, added, task)) {
    return Next::kSendable;
  }

  task.unknown_names = context_.options.unknown_names.get();
  task.betas = heads::AnthropicBetas(request.headers());
  task.extra_body = defaults == nullptr ? "" : defaults->extra_body;
  task.offloads = context_.options.offloads;
  task.random = context_.rng.Next();
  task.node_tag = task.route->response_store == routes::ResponseStore::kUsed ? NodeTag(context_.options.node_id) : 0;
  task.files = context_.options.fetches_files ? &request.files() : nullptr;
  if (context_.options.offloads && task.body.size() + request.file_bytes() > kTranslateBytesMax) {
    return RunAsJob(task, added, out);
  }

  if (!added.empty()) {
    task.body = context_.arena->Copy(llm::MergeDefaults(task.body, added));
    task.abridged = {};
  }
  attempt.translation = std::make_unique<translation::Translation>(context_.tools->translation, task);
  return OnTranslated(out);
}

Next Translate::RunAsJob(const translation::Task& task, const std::string& added, Outbox& out) {
  const auto job = std::make_shared<TranslateJob>(task, added, context_.tools->translation);

  // The job also does what writing the request would otherwise do on the loop.
  if (!task.extra_body.empty()) {
    job->finish = [](translation::Translation& result) { result.FindBulk(); };
  } else if (attempts_.credential() != nullptr && attempts_.credential()->signer != nullptr) {
    job->finish = [](translation::Translation& result) { result.body_sha256 = crypto::Sha256Of(result.body()); };
  }

  const auto then = [stage = *this, job](Outbox& later) mutable {
    stage.upstream_.attempt()->translation = job->Take();
    return stage.OnTranslated(later);
  };
  return waiting_.Offload(client_, job, then, out);
}

Next Translate::OnTranslated(Outbox& out) {
  translation::Translation& translation = *upstream_.attempt()->translation;
  // Its second copy will be in the socket's write queue.
  if (Rejected rejected = FitMemory(client_, routing_, 2 * translation.request_bytes())) {
    return *rejected;
  }
  if (translation.waits()) {
    return FetchFiles(out);
  }

  // This provider cannot serve the request, but a fallback may.
  if (const dialect::Failure* const failure = translation.refusal(); failure != nullptr) {
    Fallback fallback(attempts_);
    if (fallback.Skip(translation.lacks_search())) {
      return {Next::kRetry, fallback.Delay()};
    }
    return fallback.SkipError(dialect::ToApiError(*failure));
  }

  // If the provider cannot count tokens, the client gets an estimate, and nothing is sent.
  const std::string_view estimate = translation.Estimate();
  if (estimate.empty()) {
    return Next::kSendable;
  }
  attempts_.Cancel();
  client_.response.Send(200, "application/json", OwnMessage::Of(estimate),
                        TranslationHeaders(translation, *context_.arena), out);
  return EndReason::kComplete;
}

// The provider takes no URLs, so the files that the request names become a part of it.
Next Translate::FetchFiles(Outbox& out) {
  const uint64_t most = context_.options.body_bytes_max;
  const files::Rules rules{.bytes_max = most - std::min<uint64_t>(most, client_.request.body().size()),
                           .public_only = context_.options.public_files_only};
  const auto fetch = std::make_shared<files::Fetch>(client_.request.files(), rules);
  const auto then = [fetch](int /*status*/, std::string_view /*body*/, Outbox& /*later*/) -> Next {
    fetch->GiveUp();
    return Next::kTranslatable;
  };
  return waiting_.Ask("fetch", client_, {.timeout = files::kTimeMax, .calls = fetch}, then, out);
}

}  // namespace aurora::exchange
