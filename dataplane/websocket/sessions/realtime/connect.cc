// RealtimeSession until the provider has accepted, and its timers.
#include <algorithm>
#include <array>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/engine/policy.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/proxy/admission/admit.h"
#include "dataplane/proxy/exchange/filter_detour.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/session_token.h"
#include "dataplane/routing/detours/detours.h"
#include "dataplane/websocket/codec/handshake.h"
#include "dataplane/websocket/sessions/realtime/session.h"
#include "shared/base/utf8.h"
#include "shared/crypto/encoding.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::websocket {
namespace {

using exchange::AttemptFailure;

constexpr Duration kHandshakeWithin = Duration::Seconds(30);

std::string QueryValue(std::string_view query, std::string_view name) {
  std::string value;
  return http::PercentDecode(http::ParameterValue(query, name), value) ? value : "";
}

// A client cannot change the kind of session for which the `settings` of its secret name a model.
bool OnlyTranscribes(Json settings, std::string_view query) {
  return !settings["model"] &&
         (settings["type"].text() == "transcription" || QueryValue(query, "intent") == "transcription");
}

std::string NamedModel(Json of_secret, std::string_view query) {
  std::string model;
  dialect::AppendUnescaped(model, of_secret.text());
  for (const std::string_view name : {"model", "deployment"}) {
    model = model.empty() ? QueryValue(query, name) : model;
  }
  return model;
}

bool Offers(const http::Head& head, std::string_view protocol) {
  return std::ranges::any_of(head.all(), [protocol](const http::Header& header) {
    return http::EqualsIgnoreCase(header.name, "sec-websocket-protocol") && http::HasToken(header.value, protocol);
  });
}

// Clients name the model of a transcription only after the handshake, which already needs a provider.
std::string_view DefaultTranscriber(const admission::Admission& admission, const routes::RouteInfo& route) {
  for (const std::string_view name : {"gpt-4o-transcribe", "gpt-4o-mini-transcribe", "whisper-1"}) {
    // Whether the model has a price is checked when the session is admitted.
    const admission::RequestFacts facts{.model = name, .by_model = &route, .stream = true, .may_cost = false};
    routing::Route targets;
    model::UsageRecord unused;
    unused.user_path = admission.key().user_path;
    unused.tags = admission.key().tags;
    // A provider that is down is reported as such by the session's own routing.
    if (const Rejected rejected = admission::Admit(admission, facts, targets, unused).rejected;
        !rejected || rejected->error.status >= 429) {
      return name;
    }
  }
  return "";
}

const guard::Workflow* WorkflowAt(const admission::Admission& admission, const routing::Candidate& target,
                                  std::string_view model) {
  const model::Catalog& catalog = admission.catalog();
  return WorkflowOf(admission, catalog.providers[target.provider].name, routing::ModelName(catalog, target, model));
}

// Before and after each step that may pass over the current target: the check of budgets, and the choice by health.
void ObeyFallbackSwitch(const admission::Admission& admission, exchange::Attempts& attempts, std::string_view model) {
  const guard::Workflow* const workflow = WorkflowAt(admission, attempts.target(), model);
  if (workflow != nullptr && !workflow->fallback) {
    attempts.DisableFallback();
  }
}

std::string PathAt(const model::Provider& provider, std::string_view model, bool only_transcribes) {
  const provider::TypeInfo& type = provider::InfoOf(provider.type);
  std::string path = provider.base_path;
  if (type.deployments) {
    path = path.substr(0, path.find("/openai")) + "/openai/v1";
  } else {
    path += provider::VersionPath(type, provider.base_path);
  }
  if (only_transcribes) {
    return path + "/realtime?intent=transcription";
  }
  path += "/realtime?model=";
  http::PercentEncode(model, [&path](std::string_view part) { path += part; });
  return path;
}

}  // namespace

void RealtimeSession::Begin(const http::Head& head, Outbox& out) {
  const Rejected rejected = Admit(head);
  if (may_detour() && (!rejected || rejected->error.code == "model_not_found") &&
      TakeDetour(context().detours->FindForModel(admission().catalog(), attempts_.route(), model_), out)) {
    return;
  }
  if (rejected) {
    Reject(*rejected, out);
    return;
  }

  // A session cannot move once it is open, so it leaves now if its guardrails could not check its events here.
  if (may_detour()) {
    steps::Request input = FilterInput(admission(), "");
    input.provider = admission().catalog().providers[attempts_.target().provider].name;
    input.model_there = routing::ModelName(admission().catalog(), attempts_.target(), model_);
    if (TakeDetourForService(exchange::FindDetourForFilters(context(), *admission().snapshot(), input), out)) {
      return;
    }
  }
  Reserve(out);
}

Rejected RealtimeSession::Admit(const http::Head& head) {
  policy::ClientSecret secret;
  if (Rejected rejected = Authenticate(head, policy::ExtractSocketCredential(head), &secret)) {
    return rejected;
  }
  if (Rejected rejected = ReadHandshake(head)) {
    return rejected;
  }
  const std::string_view query = http::QueryOf(head.target);
  const Json settings = ParseEvent(secret.session);
  transcription_.only = OnlyTranscribes(settings, query);
  model_ = NamedModel(transcription_.only ? TranscriptionModelOf(settings) : settings["model"], query);
  if (model_.empty() && transcription_.only) {
    model_ = DefaultTranscriber(admission(), route());
  }
  if (!QueryValue(query, "call_id").empty()) {
    return admission::ClientError(400, "unsupported_operation", "Calls over WebRTC and SIP are not served.", "call_id");
  }
  if (model_.empty() || model_.size() > decltype(record().model)::kBytesMax) {
    return admission::ClientError(400, "missing_model", "The query must name a model: /v1/realtime?model=NAME.",
                                  "model");
  }
  usage().model = ValidUtf8(model_);
  opening_ = std::make_unique<Opening>();
  opening_->settings = std::move(secret.session);
  opening_->protocol = Offers(head, "realtime") ? "Sec-WebSocket-Protocol: realtime\r\n" : "";
  if (Offers(head, "openai-beta.realtime-v1") || http::HasToken(head.Value("openai-beta"), "realtime=v1")) {
    opening_->headers = "OpenAI-Beta: realtime=v1\r\n";
  }

  routing::Route& targets = attempts_.Plan(admission().catalog(), false);
  admission::Verdict verdict =
      admission::Admit(admission(), {.model = model_, .by_model = &route(), .stream = true}, targets, usage());
  expanded_ = std::move(verdict.expanded);
  const bool has_targets = !verdict.rejected || verdict.last_check != admission::Check::kTargets;
  if (has_targets) {
    model_ = std::string(verdict.model);  // the targets belong to the catalog's spelling
  }
  if (verdict.rejected) {
    return verdict.rejected;
  }

  ObeyFallbackSwitch(admission(), attempts_, model_);
  admission::Demand demand = Demand(routes::Metering::kReported);
  demand.route = &targets;
  return admission().has_limits() ? admission().Precheck(demand, settlement().reservation(), usage()) : std::nullopt;
}

admission::Demand RealtimeSession::Demand(routes::Metering metering) const {
  const guard::Workflow* const workflow = WorkflowAt(admission(), attempts_.target(), model_);
  return {.target = attempts_.target(),
          .model = model_,
          .metering = metering,
          .budgets = workflow == nullptr || workflow->budget};
}

// The session counts as one running request.
void RealtimeSession::Reserve(Outbox& out) {
  admission::Reservation& reservation = settlement().reservation();
  const Rejected rejected = admission().has_limits()
                                ? admission().Reserve(Demand(routes::Metering::kFree), reservation, usage())
                                : Rejected();
  if (rejected) {
    Reject(*rejected, out);
  } else if (reservation.held() && !reservation.granted()) {
    deadline_ = context().now + admission::Admission::kReserveAgain;
  } else {
    context().health->RequestStarted(context().now);
    StartAttempt(out);
  }
}

void RealtimeSession::StartAttempt(Outbox& out) {
  ObeyFallbackSwitch(admission(), attempts_, model_);
  attempts_.Start(true, model_);
  ObeyFallbackSwitch(admission(), attempts_, model_);
  const model::Provider& provider = *attempts_.provider();
  usage().provider = provider.name;
  usage().provider_slot = provider.slot;
  usage().credential_id = attempts_.credential_id();
  usage().model = routing::ModelName(admission().catalog(), attempts_.target(), model_);
  const model::Model* const listed = attempts_.model();
  usage().model_slot = listed == nullptr ? model::kNoSlot : listed->slot;
  if (const Rejected rejected = CheckGuardrails(ModalityOf(ParseEvent(opening_->settings)) == Modality::kAudio)) {
    attempts_.Cancel();
    Reject(*rejected, out);
    return;
  }
  phase_ = Phase::kDial;
  deadline_ = context().now + kHandshakeWithin;
  out.dial = &provider;
  out.fresh_connection = true;  // it never returns to the pool
}

bool RealtimeSession::PassGate(Outbox& out) {
  if (context().gate == nullptr || context().gate->Look().open) {
    return true;
  }
  Reject({{503, "no_active_node", "This node is no longer the active one.", ""},
          model::Outcome::kServerError,
          "Retry-After: 1\r\nx-aurora-not-executed: 1\r\n"},
         out);
  return false;
}

void RealtimeSession::UpstreamReady(bool /*reused*/, Outbox& out) {
  if (!PassGate(out)) {
    return;
  }
  const std::array<uint64_t, 2> random = {context().rng.Next(), context().rng.Next()};
  opening_->key = crypto::Base64Encode({reinterpret_cast<const char*>(random.data()), sizeof random});
  const model::Provider& provider = *attempts_.provider();
  const std::string path =
      PathAt(provider, routing::UpstreamName(admission().catalog(), attempts_.target(), model_), transcription_.only);
  const std::string_view credential =
      attempts_.credential() == nullptr ? std::string_view() : attempts_.credential()->header_lines;
  out.upstream.Add(
      context().arena->Join({"GET ", path, " HTTP/1.1\r\n", provider.constant_lines, credential, kUpgradeLines,
                             kVersionLine, heads::WithoutHeaders(opening_->headers, provider.fixed_headers),
                             "Sec-WebSocket-Key: ", opening_->key, "\r\n\r\n"}));
  attempts_.Written();
  phase_ = Phase::kAwaitHead;
}

void RealtimeSession::ResponseHead(const http::Head& head, Outbox& out) {
  if (IsAccepted(head, opening_->key)) {
    (void)attempts_.OnResponse(head, llm::FailureClass::kNone, true, false);
    const std::unique_ptr<Opening> opening = std::move(opening_);
    phase_ = Phase::kRelay;
    deadline_ = Instant::Never();
    provider_.Heard(context().now);
    Accept(opening->protocol, out);
    if (!opening->settings.empty()) {
      const std::string update = R"({"type":"session.update","session":)" + opening->settings + "}";
      OnEvent("session.update", ParseEvent(update), out);
    }
    ReadClient(out);
    return;
  }
  out.close_upstream = true;
  if (head.status < 400) {
    AttemptFailed(AttemptFailure::kBadResponse, "it did not accept the WebSocket handshake", out);
  } else if (attempts_.OnResponse(head, llm::FailureClass::kNone, true, false)) {
    Retry(out);
  } else {
    const bool own_fault = head.status == 401 || head.status == 403 || head.status >= 500;
    const std::string_view message =
        context().arena->Join({"Provider '", record().provider.view(), "' rejected the Realtime session with status ",
                               std::to_string(head.status), "."});
    Reject({{own_fault ? 502 : head.status, "provider_error", message, ""},
            model::OutcomeOf(own_fault ? 502 : head.status)},
           out);
  }
}

void RealtimeSession::UpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail, Outbox& out) {
  if (phase_ == Phase::kRelay) {
    ResponseEnd(false, out);
  } else if (!finished() && out.dial == nullptr) {
    // A handshake executes nothing, so it may always be repeated.
    const bool late = failure == exchange::UpstreamFailure::kTimeout;
    AttemptFailed(late ? AttemptFailure::kConnectTimeout : AttemptFailure::kConnect, detail, out);
  }
}

void RealtimeSession::AttemptFailed(AttemptFailure failure, std::string_view detail, Outbox& out) {
  if (may_detour() && phase_ == Phase::kDial && TakeDetour(attempts_.PathAround(failure), out)) {
    return;
  }
  if (attempts_.OnFailure(failure, true)) {
    Retry(out);
  } else {
    Reject(attempts_.ErrorOf(failure, detail), out);
  }
}

void RealtimeSession::Retry(Outbox& out) {
  attempts_.Disconnected();
  if (const std::optional<Duration> delay = attempts_.RetryDelay()) {
    phase_ = Phase::kBackoff;
    deadline_ = context().now + *delay;
  } else {
    StartAttempt(out);
  }
}

Instant RealtimeSession::Deadline() const {
  return std::min({Session::Deadline(), deadline_, provider_.deadline(), ends_at(), DrainDeadline(),
                   check_ == nullptr ? Instant::Never() : check_->call.deadline(),
                   output_waits() ? output_->call().deadline() : Instant::Never()});
}

Instant RealtimeSession::DrainDeadline() const {
  if (drain_ends_ == Instant::Never() || phase_ != Phase::kRelay) {
    return Instant::Never();
  }
  if (!turns_.empty() || asked_) {
    return drain_ends_;
  }

  constexpr Duration kIdleAfter = Duration::Seconds(10);
  return std::min(drain_ends_, last_event_at_ + kIdleAfter);
}

void RealtimeSession::OnTick(Outbox& out) {
  const Instant now = context().now;
  Session::OnTick(out);
  if (draining()) {
    drain_ends_ = std::min(drain_ends_, now + options().drain_timeout);
  }
  if (finished() || (phase_ != Phase::kRelay && now < deadline_)) {
    return;
  }
  if (!reads_provider() && phase_ == Phase::kRelay) {
    provider_.Heard(now);
  }
  if (phase_ == Phase::kAwaitLimits) {
    Reserve(out);
  } else if (phase_ == Phase::kBackoff) {
    StartAttempt(out);
  } else if (phase_ != Phase::kRelay) {
    out.close_upstream = true;
    AttemptFailed(AttemptFailure::kConnectTimeout, "", out);
  } else if (now >= DrainDeadline()) {
    ShutDown(out);
  } else if (now >= ends_at()) {
    SendError({400, "session_expired", "A session lasts at most 60 minutes.", ""}, "", out);
    Close(kGoingAway, "session_expired", out);
  } else if (provider_.lost(now)) {
    ResponseEnd(false, out);
  } else if ((check_ != nullptr && now >= check_->call.deadline()) ||
             (output_waits() && now >= output_->call().deadline())) {
    Replied(0, "", out);
  } else if (now >= deadline_) {
    ReserveTurn(out);
    SettleEndedTurn();
    ReadProvider(out);
  } else if (provider_.TakePing(now)) {
    SendToProvider(Opcode::kPing, "", out);
  }
}

void RealtimeSession::OnPolicyChanged(Outbox& out) {
  if (attempts_.provider() == nullptr) {
    return;
  }
  const policy::Target target{record().provider.view(), record().model.view(), model_};
  Rejected rejected = admission().Recheck(*context().snapshot, &target);
  if (rejected = rejected ? rejected : CheckGuardrails(modality_ == Modality::kAudio); rejected) {
    Reject(*rejected, out);
  }
}

}  // namespace aurora::websocket
