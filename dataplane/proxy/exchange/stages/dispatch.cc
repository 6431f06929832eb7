#include "dataplane/proxy/exchange/stages/dispatch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "dataplane/base/types/unknown_names.h"
#include "dataplane/http/headers/allow_list.h"
#include "dataplane/http/payload/conversation.h"
#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/attempts/attempt_end.h"
#include "dataplane/proxy/exchange/attempts/correcting.h"
#include "dataplane/proxy/exchange/attempts/fallback.h"
#include "dataplane/proxy/exchange/attempts/quotas.h"
#include "dataplane/proxy/exchange/attempts/race.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/proxy/exchange/detour.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "dataplane/proxy/exchange/state/memory.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/translate/clouds/fixed_settings.h"
#include "shared/base/status.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// Whether the client names a guardrail of Bedrock in its headers, and this provider would run without it.
bool LosesGuardrail(const Context& context, const ClientRequest& request, const model::Provider& provider) {
  const bool generates = request.by_model() && request.route().action == routes::Action::kGenerate;
  if (!generates || clouds::GuardrailConfigOf(request.headers()).empty()) {
    return false;
  }
  const model::UnknownNames* const settings = context.options.unknown_names.get();
  const bool may_be_dropped = settings != nullptr && settings->Allows("guardrailConfig");
  return !may_be_dropped && !heads::IsAllowedAt(provider, "x-amzn-bedrock-guardrailidentifier");
}

// Whether a request in the provider's own protocol may still have to be changed for this model.
bool MayAdapt(const provider::Capabilities& model, bool by_alias) {
  const bool has_one_api =
      model.native_api != provider::Capabilities::NativeApi::kNone || model.api != provider::Capabilities::Api::kBoth;
  const bool has_quirk = !model.tool_namespaces || !model.null_fields ||
                         model.thinking_switch != provider::Capabilities::ThinkingSwitch::kNone;
  return has_one_api || model.auto_cache || has_quirk || model.AdaptsRelayed(by_alias);
}

// The front end of a server whose model hangs still counts tokens and lists models.
bool NeedsModel(const ClientRequest& request) {
  return request.by_model() && request.metering() != routes::Metering::kFree;
}

}  // namespace

Next Dispatch::Start(Outbox& out) {
  // Another attempt needs room for its copies again, and the first one needs its share of the limits.
  if (client_.lease.bytes() > 0) [[unlikely]] {
    if (const std::optional<Next> stopped = RegainMemory()) {
      return *stopped;
    }
  }
  if (client_.admission.has_limits() && !client_.settlement.reservation().granted()) {
    if (const std::optional<Next> stopped = Reserve(out)) {
      return *stopped;
    }
  }
  if (routing_.cache.hit()) [[unlikely]] {
    return Next::kCacheHit;
  }

  ChooseTarget();

  // If one of these three checks applies, the attempt is not made.
  if (routing_.may_detour && !upstream_.races() && Detour(client_, routing_).BeforeAttempt(out)) [[unlikely]] {
    return Next::kLeaving;
  }
  if (routing_.restart.workflows_differ() && HasOtherWorkflow()) [[unlikely]] {
    return Next::kOtherWorkflow;
  }
  std::unique_ptr<capacity::Permit> permit;
  if (upstream_.races_within_pool()) [[unlikely]] {
    // The requests at a hung server may hold all the room that is left, so the request takes its own along.
    permit = std::move(upstream_.first_lane.attempt->permit);
  } else if (!Quotas(client_, routing_).TakeRoom(permit)) [[unlikely]] {
    return Next::kQuotaFull;
  }

  Attempt& attempt = upstream_.lane->attempt.emplace(client_);
  attempt.permit = std::move(permit);
  RecordTarget(client_, attempts_, &attempt);
  client_.EnableStreamKeepAlives();
  if (client_.request.has_uncommon_headers()) [[unlikely]] {
    if (const std::optional<Next> skipped = CheckOmittedHeaders()) {
      return *skipped;
    }
  }
  return MayNeedTranslation() ? Next::kTranslatable : Next::kSendable;
}

// Takes back what GiveBackMemory has given. Empty: the attempt may begin. Otherwise the request waits, or ends.
std::optional<Next> Dispatch::RegainMemory() {
  if (!attempts_.any_written() || routing_.queued != nullptr || upstream_.races()) {
    return std::nullopt;
  }
  const memory::Grant grant = client_.lease.Regain(kRequestCopies * client_.request.all().size(), context_.now);
  if (grant == memory::Grant::kGranted) {
    return std::nullopt;
  }
  if (grant == memory::Grant::kWait) {
    return waiting_.Await(Phase::kBackoff, client_.lease.RetryAt(context_.now));
  }
  return admission::NoBodyMemory(grant);
}

// Takes an estimate from the rate limits and budgets. Empty: it is granted. Otherwise the request waits, or ends.
std::optional<Next> Dispatch::Reserve(Outbox& out) {
  admission::Reservation& reservation = client_.settlement.reservation();
  const admission::Demand demand = DemandOf(client_, routing_, routing_.cache.hit());
  const Rejected rejected = client_.admission.Reserve(demand, reservation, client_.record());

  // A spent model budget removes its target, and the cache's key names the first one.
  const routing::Candidate& first = attempts_.target();
  if (first.target != demand.target.target || first.provider != demand.target.provider) [[unlikely]] {
    routing_.cache.SkipFill();
  }
  if (rejected || !reservation.awaits_grant()) {
    client_.ShowLimits();
    return rejected.has_value() ? std::optional<Next>(*rejected) : std::nullopt;
  }

  // A leaf asks a hub. Any other node waits for its peers to confirm their counts.
  if (reservation.awaits_hub()) {
    const auto again = [](int /*status*/, std::string_view /*body*/, Outbox& /*later*/) -> Next {
      return Next::kAttemptDue;
    };
    return waiting_.Ask("await_hub", client_, reservation.AwaitHub(), again, out);
  }
  return waiting_.Await(Phase::kBackoff, context_.now + admission::Admission::kReserveAgain);
}

void Dispatch::ChooseTarget() {
  const ClientRequest& request = client_.request;

  // A conversation keeps its credential. Filters may have added its earlier turns since the request was routed.
  const bool is_first_attempt = attempts_.provider() == nullptr;
  if (is_first_attempt && attempts_.targets().HasSeveralCredentials()) {
    attempts_.mutable_route().requester.conversation =
        admission::ConversationOf(request.conversation(), client_.admission.key(), client_.record());
  }

  // The prompt is as the filters have left it. A translation changes each part only if the client has.
  if (const llm::PromptParts* const parts = request.prompt_parts(); parts != nullptr && is_first_attempt) [[unlikely]] {
    client_.record().prompt = llm::HashPrompt(request.body(), *parts, client_.admission.key().prompt_key);
  }

  if (routing_.queued != nullptr && routing_.queued->granted.has_value()) {
    attempts_.StartAt(*routing_.queued->granted, request.stream());
  } else if (upstream_.races_within_pool()) [[unlikely]] {
    attempts_.StartAt(upstream_.first_lane.latest.choice, request.stream());
  } else {
    attempts_.Start(request.stream(), request.model());
  }
}

bool Dispatch::HasOtherWorkflow() const {
  return client_.admission.WorkflowOf(FilterInputOf(client_, routing_)).id != routing_.restart.applied_workflow();
}

// Notes the headers that the allow list keeps from this attempt's provider. A result means that the attempt is not
// made, because it would lose a restriction.
[[gnu::cold]] std::optional<Next> Dispatch::CheckOmittedHeaders() {
  constexpr size_t kNamesBytesMax = 256;
  std::array<char, kNamesBytesMax> names{};
  client_.record().omitted_headers = heads::OmittedNames(*attempts_.provider(), client_.request.headers(), names);
  if (!LosesGuardrail(context_, client_.request, *attempts_.provider())) {
    return std::nullopt;
  }

  Fallback fallback(attempts_);
  if (fallback.Skip(/*for_search=*/false)) {
    return Next(Next::kRetry, fallback.Delay());
  }
  return fallback.SkipError({400, "unsupported_parameter",
                             "The model's provider would not enforce the guardrail that the header "
                             "X-Amzn-Bedrock-GuardrailIdentifier names. An operator can have it dropped by "
                             "adding guardrailConfig to server.allow_unsupported.",
                             "guardrailConfig"});
}

// Most requests are relayed as they are, and this spares them the full check.
bool Dispatch::MayNeedTranslation() const {
  const ClientRequest& request = client_.request;
  const routes::RouteInfo& route = request.route();

  // Google's batches and embeddings repeat the name of their model in the body.
  if (route.matching == routes::Matching::kGoogleMethod && route.action != routes::Action::kGenerate) {
    return true;
  }
  if (!request.by_model()) {
    return false;
  }

  const model::Provider& provider = *attempts_.provider();
  if (!routing::Relays(provider, route) || request.may_mix_protocols()) {
    return true;
  }
  if (routing_.without_responses != 0 || context_.health->LacksResponses(provider.slot, context_.now)) {
    return true;
  }
  const model::Model* const listed = attempts_.model();
  const model::Alias* const alias = attempts_.route().alias;
  if (listed == nullptr || MayAdapt(listed->capabilities, /*by_alias=*/alias != nullptr)) {
    return true;
  }
  const model::TargetDefaults* const defaults = attempts_.defaults();
  if ((alias != nullptr && alias->auto_cache) || (defaults != nullptr && !defaults->drop_fields.empty())) {
    return true;
  }
  if (route.action == routes::Action::kMedia) {
    return true;  // Azure has APIs of their own for some models.
  }
  return Correcting(client_, routing_, upstream_).MayApply() || dialect::HoldsForeignThinking(request.abridged());
}

Next Dispatch::Retry(Next::Delay delay, Outbox& out) {
  if (!client_.request.held()) {
    return Unavailable("gateway_busy", "This node had no memory to keep the request for another attempt.");
  }
  RetireAttempt(client_, routing_, upstream_, waiting_, out);
  if (!delay.has_value()) {
    return Next::kAttemptDue;
  }

  if (attempts_.latest().requeued) {
    client_.record().queue_ms += static_cast<uint32_t>(delay->millis());
    client_.record().queue_cause = model::QueueCause::kCooldown;
  }
  return waiting_.Await(Phase::kBackoff, context_.now + *delay);
}

Next Dispatch::OnBackoffOver() {
  if (context_.now < upstream_.TotalDeadline(attempts_)) {
    return Next::kAttemptDue;
  }
  constexpr AttemptFailure kLate = AttemptFailure::kFirstByteTimeout;
  return Ending(EndReason::kRejected, attempts_.ErrorOf(kLate, ""), kLate);
}

void Dispatch::ChooseServer() {
  constexpr int64_t kUsualOutput = 256;
  attempts_.ChooseServer({.conversation = llm::AnyConversationOf(client_.request.conversation()),
                          .load = client_.settlement.prompt_tokens() + kUsualOutput,
                          .may_move = [this] { return MayMoveWithinPool(client_, *attempts_.provider()); },
                          .needs_model = NeedsModel(client_.request) && !upstream_.races()},
                         upstream_.races_within_pool() ? upstream_.first_lane.latest.server.get() : nullptr);
  client_.record().server = attempts_.server_address();
}

// From now on, the time until the first token counts for or against the pool's server.
void Dispatch::WatchServer() {
  const ClientRequest& request = client_.request;
  const pool::Pool* const pool = attempts_.server_pool();
  if (pool == nullptr || !NeedsModel(request)) {
    return;
  }
  pool::Measure measure = pool::Measure::kOtherOperation;
  if (request.stream()) {
    measure = pool::Measure::kStream;
  } else if (request.route().action == routes::Action::kGenerate) {
    measure = pool::Measure::kWholeResponse;
  }
  attempts_.latest().server->OnSent(*pool, measure, client_.settlement.prompt_tokens(), client_.settlement.output_max(),
                                    context_.now);
  Race(client_, routing_, upstream_, waiting_).PlanWithinPool();
}

Next Dispatch::Send(Outbox& out) {
  if (attempts_.provider()->pool) [[unlikely]] {
    ChooseServer();
  }
  if (client_.tracer.active()) [[unlikely]] {
    const Destination to = DestinationOf(client_, attempts_);
    client_.tracer.BeginAttempt(to.provider, to.credential, to.model, client_.request.age(), context_.rng);
  }

  const translation::Translation* const translation = upstream_.attempt()->translation.get();
  if (translation == nullptr || translation->more().empty()) [[likely]] {
    return Dial(out);
  }

  // The driver makes the calls of a split attempt itself, so they count as written from now on.
  if (!PassesGate()) {
    return OnGateClosed(out);
  }
  NoteWritten();
  return Next::kSplit;
}

Next Dispatch::Dial(Outbox& out) {
  out.dial = attempts_.provider();
  if (client_.request.streams_body()) [[unlikely]] {
    out.fresh_connection = true;  // The body cannot be sent again if a pooled one proves stale.
  }
  return waiting_.Await(Phase::kDial, context_.now + attempts_.provider()->timeouts.connect);
}

// Ends the wait for a connection that will not come.
Next Dispatch::OnNewDetours(Outbox& out) {
  return !upstream_.races() && Detour(client_, routing_).WhileDialling(out) ? Next::kLeaving : Next::kWait;
}

Next Dispatch::OnConnected(bool reused, Outbox& out) {
  if (!waiting_.in(Phase::kDial)) {
    return Next::kWait;
  }
  if (!PassesGate()) {
    return OnGateClosed(out);
  }

  UpstreamRequest request = UpstreamRequestOf(client_, attempts_, *upstream_.attempt());
  if (attempts_.provider()->type == model::ProviderType::kBedrock) [[unlikely]] {
    if (Rejected rejected = ApplyFixedSettings(request)) {
      attempts_.Cancel();
      out.release_upstream = true;  // It has not been used.
      return *rejected;
    }
  }

  attempts_.Connected(reused);
  if (client_.request.streams_body()) [[unlikely]] {
    out.upstream.Add(request.ChunkedHeaders());
    NoteWritten();
    return Next::kHeadWritten;
  }
  Write(request, out);
  NoteWritten();
  GiveBackMemory();
  return AwaitResponse();
}

// It sees the final body, so it holds for every route, and whatever has changed the request before.
[[gnu::cold]] Rejected Dispatch::ApplyFixedSettings(UpstreamRequest& request) {
  const model::Provider& provider = *attempts_.provider();
  if (client_.request.method() != http::Method::kPost || !clouds::HasBedrockSettings(provider.constant_lines)) {
    return std::nullopt;
  }

  memory::Arena& arena = *context_.arena;
  translation::Translation* const translation = upstream_.attempt()->translation.get();
  std::string_view path = client_.request.by_model() ? client_.request.route().suffix : client_.request.upstream_path();
  if (translation != nullptr && !translation->operation().empty()) {
    path = http::PathOf(translation->operation());
  }
  const model::TargetDefaults* const defaults = attempts_.defaults();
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

void Dispatch::Write(UpstreamRequest& request, Outbox& out) {
  Attempt& attempt = *upstream_.attempt();
  attempt.relay.set_hides_usage(request.Write(out.upstream));
  out.expect_no_body = client_.request.method() == http::Method::kHead;

  // The driver keeps a large body instead of copying what the socket does not take at once.
  if (out.upstream.bytes() >= Outbox::kLentBytesMin) [[unlikely]] {
    out.Lend(attempt.translation != nullptr
                 ? attempt.translation->ShareBody()
                 : memory::SharedBytes{client_.request.all(), client_.request.buffer().Share()});
  }

  // A list may need its next page, and a background job is polled where it was started.
  if (routing_.objects != nullptr && routing_.objects->lists()) [[unlikely]] {
    routing_.objects->SetSent(UpstreamRequestOf(client_, attempts_, attempt).WithBody(""));
  }
  if (routing_.may_start_job()) [[unlikely]] {
    routing_.objects->SetTarget(UpstreamRequestOf(client_, attempts_, attempt).TargetText());
  }
}

void Dispatch::NoteWritten() {
  attempts_.Written();
  if (capacity::Permit* const permit = upstream_.attempt()->permit.get(); permit != nullptr) [[unlikely]] {
    permit->OnSent();
  }
}

// A provider may stay silent for minutes, so the request keeps only what another attempt needs.
void Dispatch::GiveBackMemory() {
  if (client_.lease.bytes() > 0) {
    (void)client_.lease.Resize(std::min(client_.lease.bytes(), KeptBytes(client_, routing_, upstream_)));
  }

  // If the loop is short of memory, it gives up the retry too. The response that begins an upload needs its request.
  if (context_.buffers->bytes_in_use() > context_.options.kept_bytes_max && !upstream_.races()) {
    const bool begins_upload = client_.request.upload() != nullptr && !client_.request.is_upload_part();
    if (!begins_upload) {
      client_.request.Release(/*lent=*/true);
    }
  }
}

Next Dispatch::AwaitResponse() {
  Instant deadline = context_.now + attempts_.timeouts().first_byte();
  if (const model::AliasTarget* const target = attempts_.alias_target(); target != nullptr) {
    deadline = std::min(deadline, attempts_.timeouts().first_token_deadline());
    if (target->hedge_after > Duration() && attempts_.count() == 1) {
      Race(client_, routing_, upstream_, waiting_).Plan();
    }
  }
  if (attempts_.latest().server != nullptr) [[unlikely]] {
    WatchServer();
  }
  return waiting_.Await(Phase::kAwaitHead, deadline);
}

// In active_passive, the gate is closed while this node is not the active one. It reads the clock, so this is called
// directly before a write.
bool Dispatch::PassesGate() {
  if (context_.gate == nullptr) [[likely]] {
    return true;
  }
  const GateLook look = context_.gate->Look();
  if (look.open) {
    client_.record().term = look.term;
    context_.admitted_ns = look.now_ns;
  }
  return look.open;
}

Next Dispatch::OnWriteRefused(Outbox& out) {
  AURORA_CHECK(waiting_.in(Phase::kAwaitHead) && attempts_.any_written());
  out.upstream.Clear();
  out.expect_no_body = false;
  client_.request.CancelRelease();
  attempts_.WriteRefused();
  return OnGateClosed(out);
}

Next Dispatch::OnGateClosed(Outbox& out) {
  attempts_.Withdraw();
  out.release_upstream = true;  // It has not been used.
  out.gate_closed = true;

  // Another node may serve the request only if it was certainly not executed here, and can start from its first byte.
  if (attempts_.any_written() || client_.response.provisional() || client_.request.streams_body()) {
    return Unavailable("no_active_node",
                       "This node stopped being the active one before the request could be tried again.");
  }
  return Next::kLeaving;
}

}  // namespace aurora::exchange
