// From the choice of a target until the request is written.
#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/base/types/unknown_names.h"
#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/attempts/correcting.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/text_calls.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/proxy/exchange/native_route.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/clouds/fixed_settings.h"
#include "dataplane/translate/file_fetch/fetch.h"
#include "shared/base/node_tag.h"
#include "shared/base/status.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

Ended DeliverTexts(State& s, TextCalls& calls, bool timed_out, Outbox& out) {
  const TextCalls::Joined joined = timed_out ? TextCalls::Joined{AttemptFailure::kFirstByteTimeout} : calls.Join();
  if (calls.added_vectors()) {
    Fallback(s.attempts).RenewRetries();
  }

  Delivery delivery(s);
  if (joined.failure != AttemptFailure::kNone) {
    s.attempts.Disconnected();
    return delivery.Failed(joined.failure, joined.detail);
  }

  s.lane->phase = Phase::kAwaitHead;
  out.Lend(joined.body);
  const bool is_lent = joined.body.view.size() >= Outbox::kLentBytesMin;
  const std::string_view body = is_lent ? joined.body.view : s.context.arena->Copy(joined.body.view);
  Ended ended = delivery.OnHead(joined.head, out);
  ended = ended ? ended : delivery.OnBody(body, out);
  return ended ? ended : delivery.OnEnd(false, out);
}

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

// The models that reject `max_tokens` are OpenAI's reasoning models.
bool NeedsPreview(const State& s) {
  const model::Model* const listed = s.attempts.model();
  return s.attempts.latest().preview_version ||
         (listed != nullptr && listed->capabilities.rejected_limit == provider::Capabilities::LimitName::kMaxTokens);
}

// Whether the client names a guardrail of Bedrock in its headers, and this attempt would run without it.
bool LosesGuardrail(const State& s) {
  const model::UnknownNames* const settings = s.context.options.unknown_names.get();
  return s.request.by_model() && s.request.route().action == routes::Action::kGenerate &&
         !clouds::GuardrailConfigOf(s.request.headers()).empty() &&
         !heads::IsAllowedAt(*s.attempts.provider(), "x-amzn-bedrock-guardrailidentifier") &&
         (settings == nullptr || !settings->Allows("guardrailConfig"));
}

// Notes the headers that the allow list keeps from this attempt's provider. A result means that the attempt is not
// made, because it would lose a restriction.
[[gnu::cold]] std::optional<Ended> CheckOmittedHeaders(State& s, Outbox& out) {
  constexpr size_t kNamesBytesMax = 256;
  std::array<char, kNamesBytesMax> names{};
  s.record().omitted_headers = heads::OmittedNames(*s.attempts.provider(), s.request.headers(), names);
  if (!LosesGuardrail(s)) {
    return std::nullopt;
  }

  Fallback fallback(s.attempts);
  if (fallback.Skip(/*for_search=*/false)) {
    return Dispatch(s).Retry(fallback.Delay(), out);
  }
  return Ended(fallback.SkipError({400, "unsupported_parameter",
                                   "The model's provider would not enforce the guardrail that the header "
                                   "X-Amzn-Bedrock-GuardrailIdentifier names. An operator can have it dropped by "
                                   "adding guardrailConfig to server.allow_unsupported.",
                                   "guardrailConfig"}));
}

}  // namespace

Destination Dispatch::destination() const {
  std::string_view location = s_.attempts.location();
  if (s_.request.upload() != nullptr && location.empty()) [[unlikely]] {
    location = s_.request.upload()->target;
  }
  return {*s_.attempts.provider(),
          s_.attempts.credential(),
          routing::UpstreamName(s_.admission.catalog(), s_.attempts.target(), s_.request.model()),
          location,
          s_.attempts.defaults(),
          s_.attempts.provider()->type == model::ProviderType::kAzure && NeedsPreview(s_)};
}

UpstreamRequest Dispatch::upstream() const {
  return {s_.context, s_.request, destination(), s_.lane->attempt->translation.get(), s_.record(), s_.tracer};
}

Ended Dispatch::Start(Outbox& out) {
  if (const std::optional<Ended> stopped = s_.RegainMemory()) [[unlikely]] {
    return *stopped;
  }
  if (s_.admission.has_limits() && !s_.settlement.reservation().granted()) [[unlikely]] {
    if (Ended ended = Workflow(s_).Reserve(out); ended || s_.settlement.reservation().awaits_grant()) {
      return ended;
    }
  }
  if (s_.cache.hit()) [[unlikely]] {
    RecordTarget();
    s_.record().model_slot = model::kNoSlot;  // the metrics of a model count what its provider served
    s_.record().status = 200;
    return s_.cache.Respond(s_.client, out);
  }
  // Filters may have added the earlier turns since the request was routed.
  if (s_.attempts.provider() == nullptr && s_.attempts.targets().HasSeveralCredentials()) {
    s_.attempts.mutable_route().requester.conversation =
        admission::ConversationOf(s_.request.conversation(), s_.admission.key(), s_.record());
  }
  s_.queued == nullptr ? s_.attempts.Start(s_.request.stream(), s_.request.model())
                       : s_.attempts.StartAt(*s_.queued->granted, s_.request.stream());
  if (s_.may_detour && Detour(s_).BeforeAttempt(out)) [[unlikely]] {
    return {};
  }
  if (s_.switches_workflows() && Workflow(s_).IsOutdated()) [[unlikely]] {
    return Workflow(s_).Switch(out);
  }
  std::unique_ptr<capacity::Permit> permit;
  if (!Pacing(s_).Admit(permit)) [[unlikely]] {
    return Pacing(s_).Enqueue(out);
  }
  s_.lane->attempt.emplace(s_.context, s_.request, s_.client, s_.tracer).permit = std::move(permit);
  RecordTarget();
  s_.KeepAlive();
  if (s_.request.has_uncommon_headers()) [[unlikely]] {
    if (const std::optional<Ended> skipped = CheckOmittedHeaders(s_, out)) {
      return *skipped;
    }
  }
  const model::Provider& provider = *s_.attempts.provider();
  const model::Model* const listed = s_.attempts.model();
  const model::Alias* const alias = s_.attempts.route().alias;
  const bool may_translate =  // a quick check that spares most requests the full one
      s_.request.by_model() &&
      (s_.without_responses != 0 || (alias != nullptr && alias->auto_cache) || s_.request.may_mix_protocols() ||
       !routing::Relays(provider, s_.request.route()) ||
       s_.context.health->LacksResponses(provider.slot, s_.context.now) || listed == nullptr ||
       listed->capabilities.native_api != provider::Capabilities::NativeApi::kNone ||
       listed->capabilities.api != provider::Capabilities::Api::kBoth || listed->capabilities.auto_cache ||
       !listed->capabilities.tool_namespaces || Correcting(s_).MayApply() ||
       listed->capabilities.AdaptsRelayed(alias != nullptr) || dialect::HoldsForeignThinking(s_.request.abridged()));
  // Google's batches and embeddings repeat the name of their model in the body.
  const bool may_rewrite = s_.request.route().matching == routes::Matching::kGoogleMethod &&
                           s_.request.route().action != routes::Action::kGenerate;
  return may_translate || may_rewrite ? Translate(out) : Send(out);
}

void Dispatch::EndAttempt(Outbox& out) {
  if (s_.lane->attempt.has_value()) {
    SettleAttempt(s_, out);
    out.upstream.Clear();  // it may lie in the attempt
    s_.lane->attempt.reset();
    s_.lane->phase = Phase::kBackoff;  // the request may end before it has another attempt
  }
}

Ended Dispatch::Retry(std::optional<Duration> delay, Outbox& out) {
  if (!s_.request.held()) {
    return Unavailable("gateway_busy", "This node had no memory to keep the request for another attempt.");
  }
  EndAttempt(out);
  if (s_.attempts.latest().requeued && delay.has_value()) {
    s_.record().queue_ms += static_cast<uint32_t>(delay->millis());
    s_.record().queue_cause = model::QueueCause::kCooldown;
  }
  return delay.has_value() ? s_.Await(Phase::kBackoff, *delay) : Start(out);
}

Ended Dispatch::RepeatOnOtherRoute(int status, Outbox& out) {
  Fallback(s_.attempts).RepeatOnOtherRoute(status);
  s_.tracer.EndAttempt(AttemptFailure::kNone, s_.request.age());
  s_.lane->phase = Phase::kBackoff;
  out.close_upstream = true;
  out.upstream.Clear();  // It may lie in the translation, which is replaced.
  return Translate(out);
}

void Dispatch::RecordTarget() {
  const model::Catalog& catalog = s_.admission.catalog();
  const model::Provider& provider = catalog.providers[s_.attempts.target().provider];
  model::UsageRecord& record = s_.record();
  record.provider = provider.name;
  record.provider_slot = provider.slot;
  record.credential_id =
      s_.lane->attempt.has_value() ? s_.attempts.credential_id() : "";  // a queued request has none yet
  if (const model::Model* const listed = s_.attempts.model(); listed != nullptr) {
    record.model = listed->id;
    record.model_slot = listed->slot;
  } else if (s_.request.by_model()) {
    record.model = routing::ModelName(catalog, s_.attempts.target(), s_.request.model());
    record.model_slot = model::kNoSlot;
  }
}

translation::Task Dispatch::Task() const {
  const ClientRequest& request = s_.request;
  const model::Model* const listed = s_.attempts.model();
  // The translator relays a route that no provider relays, with its query.
  const bool by_method = request.route().matching == routes::Matching::kGoogleMethod;
  const bool has_query = by_method || request.route().relayed_by == routes::RelayedBy::kNone;
  const std::string_view target = has_query ? request.target() : std::string_view();
  const model::Alias* const alias = s_.attempts.route().alias;
  return {.route = &request.route(),
          .query = by_method || request.path_names_model() ? http::QueryOf(target) : target,
          .body = request.body(),
          .abridged = request.abridged(),
          .model = request.model(),
          .model_there = destination().model,
          .provider = s_.attempts.provider(),
          .output_max = listed == nullptr ? 0 : listed->output_max,
          .capabilities = listed == nullptr ? nullptr : &listed->capabilities,
          .catalog = s_.admission.catalog().facts.get(),
          .alias = alias == nullptr ? nullptr : &alias->stored(),  // A job may outlive the route.
          .asks_usage = LacksUsage(s_.context, request, *s_.attempts.provider()),
          .instructions =
              request.instructions_changed() ? dialect::Instructions::kChanged : dialect::Instructions::kOfClient,
          .chat_only = (s_.without_responses & s_.attempts.target_bit()) != 0,
          .stream = request.stream(),
          .may_mix_protocols = request.may_mix_protocols(),
          .unix_s = s_.context.unix_us / 1'000'000};
}

// Also after the files that the provider needs were fetched.
Ended Dispatch::Translate(Outbox& out) {
  constexpr uint64_t kTranslateBytesMax = uint64_t{64} << 10;  // on the loop, in a few milliseconds at worst
  if (s_.context.health->LacksResponses(s_.attempts.provider()->slot, s_.context.now) &&
      translation::MayFallBackToChat(Task()) && !s_.request.MayBelongToOtherAccount(404)) [[unlikely]] {
    s_.without_responses |= s_.attempts.target_bit();
  }
  s_.lane->attempt->translation = nullptr;
  translation::Task task = Task();
  NativeRoute(s_).Plan(task);
  const model::TargetDefaults* const defaults = s_.attempts.defaults();
  const bool has_defaults = defaults != nullptr && task.route->action == routes::Action::kGenerate;
  const std::string added = has_defaults ? NativeRoute::PlanDefaults(*defaults, s_.request.Hollow().text(), task) : "";
  if (Correcting(s_).MayApply()) [[unlikely]] {
    Correcting(s_).AddTo(task);
  }
  if (!NeedsTranslation(s_.request, added, task)) {
    return Send(out);
  }
  task.unknown_names = s_.context.options.unknown_names.get();
  task.betas = heads::AnthropicBetas(s_.request.headers());
  task.extra_body = defaults == nullptr ? "" : defaults->extra_body;
  task.offloads = s_.context.options.offloads;
  task.random = s_.context.rng.Next();
  task.node_tag = task.route->response_store == routes::ResponseStore::kUsed ? NodeTag(s_.context.options.node_id) : 0;
  task.files = s_.context.options.fetches_files ? &s_.request.files() : nullptr;
  dialect::Workspace& workspace = s_.context.tools->translation;
  if (!s_.context.options.offloads || task.body.size() + s_.request.file_bytes() <= kTranslateBytesMax) {
    if (!added.empty()) {
      task.body = s_.context.arena->Copy(llm::MergeDefaults(task.body, added));
      task.abridged = {};
    }
    s_.lane->attempt->translation = std::make_unique<translation::Translation>(workspace, task);
    return OnTranslated(out);
  }
  const auto job = std::make_shared<TranslateJob>(task, added, workspace);
  if (!task.extra_body.empty()) {
    job->finish = [](translation::Translation& result) { result.FindBulk(); };
  } else if (s_.attempts.credential() != nullptr && s_.attempts.credential()->signer != nullptr) {
    job->finish = [](translation::Translation& result) { result.body_sha256 = crypto::Sha256Of(result.body()); };
  }
  const auto then = [&s = s_, job](Outbox& later) {
    s.lane->attempt->translation = job->Take();
    return Dispatch(s).OnTranslated(later);
  };
  return s_.Offload(job, then, out);
}

// The translation is not sent if it needs files first, if the provider cannot serve it, or if no provider is needed.
Ended Dispatch::OnTranslated(Outbox& out) {
  translation::Translation& translation = *s_.lane->attempt->translation;
  if (Rejected rejected =
          s_.FitMemory(2 * translation.request_bytes())) {  // it is copied into the socket's write queue
    return rejected;
  }
  if (translation.waits()) {
    const uint64_t most = s_.context.options.body_bytes_max;
    const auto fetch = std::make_shared<files::Fetch>(
        s_.request.files(), files::Rules{.bytes_max = most - std::min<uint64_t>(most, s_.request.body().size()),
                                         .public_only = s_.context.options.public_files_only});
    const auto then = [&s = s_, fetch](int /*status*/, std::string_view /*body*/, Outbox& later) {
      fetch->GiveUp();
      return Dispatch(s).Translate(later);
    };
    return s_.Await(Phase::kFetch, {.timeout = files::kTimeMax, .calls = fetch}, then, out);
  }
  if (const dialect::Failure* const failure = translation.refusal(); failure != nullptr) {
    Fallback fallback(s_.attempts);
    return fallback.Skip(translation.lacks_search()) ? Retry(fallback.Delay(), out)
                                                     : fallback.SkipError(dialect::ToApiError(*failure));
  }
  const std::string_view estimate = translation.Estimate();
  if (estimate.empty()) {
    return Send(out);
  }
  s_.attempts.Cancel();
  s_.client.Send(200, "application/json", OwnMessage::Of(estimate), TranslationHeaders(translation, *s_.context.arena),
                 out);
  return EndReason::kComplete;
}

Ended Dispatch::Send(Outbox& out) {
  if (s_.attempts.provider()->pool) [[unlikely]] {
    constexpr int64_t kUsualOutput = 256;
    s_.attempts.ChooseServer(s_.request.conversation(), s_.settlement.prompt_tokens() + kUsualOutput);
  }
  if (s_.tracer.active()) [[unlikely]] {
    const Destination to = destination();
    s_.tracer.BeginAttempt(to.provider, to.credential, to.model, s_.request.age(), s_.context.rng);
  }
  const translation::Translation* const translation = s_.lane->attempt->translation.get();
  return translation == nullptr || translation->more().empty() ? Dial(out) : SendTexts(out);
}

// The texts to embed take several calls. Their responses are joined, and treated like one.
Ended Dispatch::SendTexts(Outbox& out) {
  if (!PassesGate()) {
    return GateClosed(out);
  }

  // The vectors of different models cannot be mixed.
  translation::Translation& texts = *s_.lane->attempt->translation;
  const uint64_t target = s_.attempts.latest().target_id + s_.attempts.targets().current();
  std::shared_ptr<dialect::EmbeddingParts>& parts = s_.request.embedded();
  if (parts == nullptr || parts->target() != target || parts->size() != 1 + texts.more().size()) {
    parts = std::make_shared<dialect::EmbeddingParts>(target, s_.request.route().dialect, texts.embedding_plan());
  }

  const auto render = [&s = s_](std::string_view body) { return Dispatch(s).upstream().WithBody(body); };
  const auto calls =
      std::make_shared<TextCalls>(*s_.attempts.provider(), s_.attempts.timeouts().first_byte(), texts, parts, render);
  const auto then = [&s = s_, calls](int status, std::string_view /*body*/, Outbox& later) -> Ended {
    const std::shared_ptr<steps::Job> job = status == 0 ? nullptr : calls->PrepareJoin(s.request.model());
    const auto deliver = [&s, calls](int result, std::string_view /*body*/, Outbox& last) {
      return DeliverTexts(s, *calls, /*timed_out=*/result == 0, last);
    };
    if (job == nullptr) {
      return deliver(status, "", later);
    }
    return s.Await(Phase::kCalls, {.timeout = s.total_deadline() - s.context.now, .job = job}, deliver, later);
  };
  Written();
  return s_.Await(Phase::kCalls, {.timeout = s_.total_deadline() - s_.context.now, .calls = calls}, then, out);
}

Ended Dispatch::Dial(Outbox& out) {
  out.dial = s_.attempts.provider();
  if (s_.request.batch_file() != nullptr) [[unlikely]] {
    out.fresh_connection = true;  // The file cannot be sent again if a pooled one proves stale.
  }
  return s_.Await(Phase::kDial, s_.attempts.provider()->timeouts.connect);
}

Ended Dispatch::OnReady(bool reused, Outbox& out) {
  if (s_.lane->phase != Phase::kDial) {
    return {};
  }
  if (!PassesGate()) {
    return GateClosed(out);
  }
  UpstreamRequest request = upstream();
  if (s_.attempts.provider()->type == model::ProviderType::kBedrock) [[unlikely]] {
    if (Rejected rejected = ApplyFixedSettings(request)) {
      s_.attempts.Cancel();
      out.release_upstream = true;  // it was not used
      return rejected;
    }
  }

  s_.attempts.Connected(reused);
  if (s_.request.batch_file() != nullptr) [[unlikely]] {
    out.upstream.Add(request.ChunkedHeaders());
    Written();
    return BatchUpload(s_).OnConnected(out);
  }
  s_.lane->attempt->relay.set_hides_usage(request.Write(out.upstream));
  if (out.upstream.bytes() >= Outbox::kLentBytesMin) [[unlikely]] {
    translation::Translation* const translation = s_.lane->attempt->translation.get();
    out.Lend(translation != nullptr ? translation->ShareBody()
                                    : memory::SharedBytes{s_.request.all(), s_.request.buffer().Share()});
  }
  if (s_.objects != nullptr && s_.objects->lists()) [[unlikely]] {
    s_.objects->SetSent(upstream().WithBody(""));
  }
  if (s_.objects != nullptr && s_.objects->may_start_job()) [[unlikely]] {
    s_.objects->SetTarget(upstream().TargetText());
  }
  Written();
  s_.ShrinkMemory();
  out.expect_no_body = s_.request.method() == http::Method::kHead;
  if (s_.context.buffers->bytes_in_use() > s_.context.options.kept_bytes_max && !s_.races() &&
      (s_.request.upload() == nullptr || s_.request.is_upload_part())) {
    s_.request.Release(true);  // there is no room to keep it for a retry
  }
  (void)s_.Await(Phase::kAwaitHead, s_.attempts.timeouts().first_byte());
  if (const model::AliasTarget* const target = s_.attempts.alias_target(); target != nullptr) {
    s_.lane->deadline = std::min(s_.lane->deadline, s_.attempts.timeouts().first_token_deadline());
    if (target->hedge_after > Duration() && s_.attempts.count() == 1) {
      Hedging(s_).Plan();
    }
  }
  return {};
}

// It sees the final body, so it holds for every route, and whatever has changed the request before.
[[gnu::cold]] Rejected Dispatch::ApplyFixedSettings(UpstreamRequest& request) {
  const model::Provider& provider = *s_.attempts.provider();
  if (s_.request.method() != http::Method::kPost || !clouds::HasBedrockSettings(provider.constant_lines)) {
    return std::nullopt;
  }

  memory::Arena& arena = *s_.context.arena;
  translation::Translation* const translation = s_.lane->attempt->translation.get();
  std::string_view path = s_.request.by_model() ? s_.request.route().suffix : s_.request.upstream_path();
  if (translation != nullptr && !translation->operation().empty()) {
    path = http::PathOf(translation->operation());
  }
  const model::TargetDefaults* const defaults = s_.attempts.defaults();
  const absl::StatusOr<clouds::FixedBody> fixed =
      clouds::ApplyFixedSettings({.fixed_lines = provider.constant_lines,
                                  .extra_body = defaults == nullptr ? std::string_view() : defaults->extra_body,
                                  .path = heads::NormalizedPath(path, arena),
                                  .body = request.Body()});

  if (!fixed.ok()) {
    const bool is_unguarded = absl::IsFailedPrecondition(fixed.status());
    const std::string_view message =
        arena.Join({"The headers of provider '", provider.name, "' set ", is_unguarded ? "a guardrail. " : "options. ",
                    Std(fixed.status().message())});
    return is_unguarded ? admission::Forbidden("guardrail_unsupported", message)
                        : admission::ClientError(400, "invalid_json", message);
  }
  if (!fixed->text.empty()) {
    request.ReplaceBody(arena.Copy(fixed->text));
  }
  if (fixed->replaced_guardrail && translation != nullptr) {
    translation->NoteDropped("guardrailConfig");
  }
  return std::nullopt;
}

void Dispatch::Written() {
  s_.attempts.Written();
  if (s_.lane->attempt->permit != nullptr) [[unlikely]] {
    s_.lane->attempt->permit->OnSent();
  }
}

// Called directly before a write, because the gate reads the clock.
bool Dispatch::PassesGate() {
  if (s_.context.gate == nullptr) [[likely]] {
    return true;
  }
  const GateLook look = s_.context.gate->Look();
  if (look.open) {
    s_.record().term = look.term;
    s_.context.admitted_ns = look.now_ns;
  }
  return look.open;
}

Ended Dispatch::OnWriteRefused(Outbox& out) {
  AURORA_CHECK(s_.lane->phase == Phase::kAwaitHead && s_.attempts.any_written());
  out.upstream.Clear();
  out.expect_no_body = false;
  s_.request.CancelRelease();
  s_.attempts.WriteRefused();
  return GateClosed(out);
}

// Another node may serve the request only if it was certainly not executed here.
Ended Dispatch::GateClosed(Outbox& out) {
  s_.attempts.Withdraw();
  out.release_upstream = true;  // it was not used
  out.gate_closed = true;
  if (s_.attempts.any_written() || s_.client.provisional() || s_.request.batch_file() != nullptr) {
    return Unavailable("no_active_node",
                       "This node stopped being the active one before the request could be tried again.");
  }
  s_.lane->phase = Phase::kHandedOver;
  out.hand_over = true;
  return {};
}

}  // namespace aurora::exchange
