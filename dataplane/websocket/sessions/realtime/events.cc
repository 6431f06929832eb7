// RealtimeSession after the handshake: the events of both sides, and the turns among them.
#include <algorithm>
#include <utility>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/websocket/sessions/realtime/session.h"

namespace aurora::websocket {
namespace {

// The text of the event with another value in the place of one of its own.
std::string Replaced(Json event, Json value, std::string_view json) {
  const auto begin = static_cast<size_t>(value.raw().data() - event.raw().data());
  return std::string(event.raw().substr(0, begin)).append(json).append(event.raw().substr(begin + value.raw().size()));
}

model::Outcome OutcomeOfStatus(std::string_view status) {
  return status == "failed"      ? model::Outcome::kServerError
         : status == "cancelled" ? model::Outcome::kCancelled
                                 : model::Outcome::kSuccess;
}

}  // namespace

void RealtimeSession::SendToProvider(Opcode opcode, std::string_view payload, Outbox& out) {
  const auto mask = static_cast<uint32_t>(context().rng.Next());
  memory::AddJoining(out.upstream, *context().arena, Frame(opcode, payload, mask, *context().arena));
}

void RealtimeSession::OnEvent(std::string_view type, Json event, Outbox& out) {
  if (type == "input_audio_buffer.append") {
    input_.audio_bytes += event["audio"].text().size();
    SendToProvider(Opcode::kText, event.raw(), out);
    return;
  }
  if (type == "response.create" && !PassGate(out)) {
    return;
  }
  auto check = std::make_unique<Check>(context());
  Rejected rejected = check->admission.Resume(admission());
  if (rejected) {
    Reject(*rejected, out);
    return;
  }
  if (rejected = CheckOtherModels(check->admission, event); rejected) {
    SendError(rejected->error, "", out);
    return;
  }
  if (const Json model = event["session"]["model"];
      dialect::Unescape(model.text(), *context().arena) == model_) {  // it may be an alias
    std::string name;
    llm::AppendJsonString(name, routing::UpstreamName(admission().catalog(), attempts_.target(), model_));
    check->event = Replaced(event, model, name);
  } else {
    check->event = event.raw();
  }
  check_ = std::move(check);
  if (context().steps != nullptr) {
    model::UsageRecord unused;
    check_->admission.ApplyWorkflow(FilterInput(), check_->filters.policy(), unused);
  }
  OnChecked(check_->filters.Continue(FilterInput(), *context().arena), out);
}

// Such as the model that transcribes. The session's route has positions in the catalog of its handshake.
Rejected RealtimeSession::CheckOtherModels(const admission::Admission& present, Json event) {
  const admission::JsonBody body{.text = context().arena->Copy(event.raw())};
  const auto& providers = present.catalog().providers;
  for (uint32_t i = 0; i < providers.size(); ++i) {
    if (providers[i].name == attempts_.provider()->name) {
      routing::Route route;
      route.candidates[route.count++].provider = i;
      return present.CheckOtherModels(route, body, model_);
    }
  }
  return admission().CheckOtherModels(attempts_.route(), body, model_);
}

steps::Request RealtimeSession::FilterInput() const {
  return {.body = check_->event,
          .model = model_,
          .route = &route(),
          .key = &check_->admission.key(),
          .provider = record().provider.view(),
          .model_there = record().model.view(),
          .offloads = context().options.offloads};
}

void RealtimeSession::OnChecked(exchange::RequestFilters::Result filtered, Outbox& out) {
  while (filtered.verdict == steps::Verdict::kReplace) {
    check_->event = std::string(filtered.text);
    filtered = check_->filters.Continue(FilterInput(), *context().arena);
  }
  if (filtered.verdict == steps::Verdict::kAsk) {
    check_->call = {std::move(*filtered.question), check_->admission.snapshot(), context().now};
    out.ask = check_->call.Share();
    return;
  }
  if (filtered.verdict == steps::Verdict::kBlock && filtered.rejection.error.status >= 500) {
    Reject(filtered.rejection, out);
    return;
  }
  const std::unique_ptr<Check> check = std::move(check_);
  if (filtered.verdict == steps::Verdict::kBlock) {
    SendError(filtered.rejection.error, "", out);
    return;
  }
  asked_ = asked_ || llm::FindMember(check->event, "type") == R"("response.create")";
  input_.text_bytes += std::min<size_t>(check->event.size(), size_t{64} << 10);  // more is an image or audio
  SendToProvider(Opcode::kText, check->event, out);
}

void RealtimeSession::Replied(int status, std::string_view body, Outbox& out) {
  if (open() && check_ != nullptr) {
    check_->call = {};
    OnChecked(check_->filters.OnReply(status, body, FilterInput(), *context().arena), out);
    ReadClient(out);
  }
}

void RealtimeSession::UpstreamBlocked(Outbox& out) {
  provider_blocked_ = true;
  ReadClient(out);
}

void RealtimeSession::UpstreamDrained(Outbox& out) {
  provider_blocked_ = false;
  ReadClient(out);
}

void RealtimeSession::ResponseBody(std::string_view bytes, Outbox& out) {
  if (open()) {
    provider_.Receive(bytes, context().now);
    ReadProvider(out);
  }
}

void RealtimeSession::ReadProvider(Outbox& out) {
  for (bool more = true; more && reads_provider();) {
    const Decoder& decoder = provider_.decoder();
    switch (provider_.Next(*context().arena)) {
      case Decoder::Event::kNeedMore:
        more = false;
        break;
      case Decoder::Event::kText:
        OnProviderEvent(decoder.payload(), out);
        break;
      case Decoder::Event::kPing:
        if (!provider_blocked_) {
          SendToProvider(Opcode::kPong, decoder.payload(), out);
        }
        break;
      case Decoder::Event::kPong:
        break;
      case Decoder::Event::kClose:
        Close(decoder.code(), decoder.payload(), out);
        break;
      case Decoder::Event::kBinary:
      case Decoder::Event::kError:
        Reject({{502, "provider_error", "The provider sent a message that is malformed or too large.", ""}}, out);
        break;
    }
  }
  provider_.Keep();
  if (!finished() && FitMemory(out)) {
    out.resume_upstream = reads_provider();
    out.pause_upstream = !reads_provider();
  }
}

void RealtimeSession::OnProviderEvent(std::string_view text, Outbox& out) {
  Send(text, out);
  const std::string_view type = llm::FindMember(text, "type");
  if (type.ends_with(".delta\"")) {
    if (!turns_.empty() && type.starts_with("\"response.")) {
      Volume& output = turns_.back()->output;
      type.ends_with("audio.delta\"") ? output.audio_bytes += text.size()
                                      : output.text_bytes += llm::FindMember(text, "delta").size();
    }
  } else if (type == R"("response.created")") {
    BeginTurn(ParseEvent(text)["response"]["id"].text(), {}, out);
  } else if (type == R"("response.done")") {
    EndTurn(ParseEvent(text)["response"]);
  } else if (type == R"("conversation.item.input_audio_transcription.completed")") {
    if (const Json usage = ParseEvent(text)["usage"]) {
      BeginTurn("", usage, out);
    }
  } else if (type == R"("session.created")" || type == R"("session.updated")") {
    const Json session = ParseEvent(text)["session"];
    const Json transcription = session["audio"]["input"]["transcription"];
    transcriber_ =
        (transcription ? transcription : session["input_audio_transcription"])["model"].text().substr(0, 128);
  } else if (type == R"("error")") {
    asked_ = false;
  }
}

std::unique_ptr<Turn> RealtimeSession::NewTurn(std::string_view model, Rejected* rejected) {
  auto turn = std::make_unique<Turn>(context());
  const Rejected result = turn->Begin(admission(), record(), ++turn_count_, model);
  if (rejected != nullptr) {
    *rejected = result;
  }
  return turn;
}

// The provider begins a turn by itself when speech ends, so this is where every turn is admitted.
// So is a transcription, because a session may consist of nothing else.
void RealtimeSession::BeginTurn(std::string_view id, Json usage, Outbox& out) {
  Rejected rejected;
  const std::string_view transcriber = transcriber_.empty() ? "transcription" : std::string_view(transcriber_);
  turns_.push_back(NewTurn(usage ? transcriber : record().model.view(), &rejected));
  turns_.back()->id = id;
  if (usage) {
    turns_.back()->Report(usage);
  } else {
    asked_ = false;
  }
  if (!rejected && turns_.size() > kTurnsMax) {
    rejected = admission::ClientError(429, "too_many_turns", "At most 64 responses may run in one session.");
  }
  if (rejected) {
    Reject(*rejected, out);
  } else if (PassGate(out)) {
    ReserveTurn(out);
  }
}

void RealtimeSession::ReserveTurn(Outbox& out) {
  Turn& turn = *turns_.back();
  if (const Rejected rejected = turn.Reserve()) {
    Reject(*rejected, out);
    return;
  }
  reserving_ = turn.reservation().held() && !turn.reservation().granted();
  deadline_ = reserving_ ? context().now + admission::Admission::kReserveAgain : Instant::Never();
  if (!reserving_ && turn.reported()) {
    on_turn_(turn.Complete(model::Outcome::kSuccess));
    turns_.pop_back();
  }
}

void RealtimeSession::EndTurn(Json response) {
  const auto found = std::ranges::find_if(turns_, [&](const auto& turn) { return turn->id == response["id"].text(); });
  const std::unique_ptr<Turn> turn = found == turns_.end() ? NewTurn(record().model.view()) : std::move(*found);
  if (found != turns_.end()) {
    turns_.erase(found);
  }
  if (const Json usage = response["usage"]) {
    turn->Report(usage);
  }
  const model::UsageRecord& row =
      turn->reported() ? turn->Complete(OutcomeOfStatus(response["status"].text())) : turn->Cut(last_tokens_, input_);
  last_tokens_ = row.tokens.input > 0 ? row.tokens : last_tokens_;
  input_ = {};
  on_turn_(row);
}

void RealtimeSession::ResponseEnd(bool /*reusable*/, Outbox& out) {
  if (open()) {
    Reject({{502, "provider_error", "The connection to the provider was lost.", ""}}, out);
  }
}

void RealtimeSession::ClientClosed(Outbox& out) {
  if (open()) {
    OnClosing(kGoingAway, "", out);
  }
  Session::ClientClosed(out);
}

void RealtimeSession::OnClosing(uint16_t code, std::string_view reason, Outbox& out) {
  if (!turns_.empty()) {
    SendToProvider(Opcode::kText, R"({"type":"response.cancel"})", out);
  }
  SendToProvider(Opcode::kClose, ClosePayload(code, reason), out);
}

size_t RealtimeSession::HeldBytes() const {
  return 3 * provider_.held_bytes() + (check_ == nullptr ? 0 : 2 * check_->event.size());
}

void RealtimeSession::Summarize(settlement::Ending& ending) {
  Session::Summarize(ending);
  if (phase_ != Phase::kRelay) {
    Outbox unused;  // the driver closes the connection of a finished request
    attempts_.Drop(unused);
    attempts_.Summarize(usage());
  }
  if (asked_ && turns_.empty()) {
    turns_.push_back(NewTurn(record().model.view()));
  }
  for (const std::unique_ptr<Turn>& turn : std::exchange(turns_, {})) {
    on_turn_(turn->reported() ? turn->Complete(model::Outcome::kSuccess) : turn->Cut(last_tokens_, input_));
  }
}

}  // namespace aurora::websocket
