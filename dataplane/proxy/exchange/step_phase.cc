// Runs the steps: shows them the request and the answer, and acts on their verdicts (dataplane/filter/step.h).
#include "dataplane/proxy/exchange/state.h"
#include "dataplane/http/payload/error_text.h"
#include "dataplane/http/payload/usage.h"
#include "shared/base/check.h"

namespace aurora::exchange {
namespace {

using steps::Step;
using steps::Verdict;

}  // namespace

Waiting& Exchange::State::WaitingState() {
  if (answer.waiting == nullptr) {
    answer.waiting = std::make_unique<Waiting>();
  }
  return *answer.waiting;
}

void Exchange::State::Ask(int step, const steps::Question* question, Outbox& out) {
  AURORA_CHECK(question != nullptr && (question->server != nullptr || question->job != nullptr));
  Waiting& waiting = WaitingState();
  waiting.step = step;
  waiting.asking = true;
  out.ask = question;
  deadline = ctx.now + question->timeout;
}

steps::Request Exchange::State::ShownRequest() const {
  const routing::Candidate& first = attempt.route.candidates[0];
  const model::Provider& provider = ProviderOf(first.provider);
  return {.body = request.body(),
          .model = request.asked(),
          .route = request.endpoint,
          .dialect = request.dialect,
          .key = request.secret->key.get(),
          .provider = provider.name,
          .model_there = first.model == routing::kNoModel ? request.asked() : catalog().models[first.model].id,
          .dialect_there = provider.dialect};
}

// The request is complete and has candidates.
void Exchange::State::BeginSteps(Outbox& out) {
  if (ctx.steps == nullptr) [[likely]] {
    Proceed(out);
    return;
  }
  ctx.steps->StepsFor(ShownRequest(), *request.snapshot, steps);
  policy_steps = steps.size();
  record.metered = record.metered && steps.features.usage;
  ShowRequest(0, out);
}

void Exchange::State::ShowRequest(size_t from, Outbox& out) {
  for (size_t i = from; i < policy_steps; ++i) {
    if ((steps[i].sees() & Step::kRequest) == 0) {
      continue;
    }
    steps::Work work(*ctx.arena);
    const Verdict verdict = steps[i].OnRequest(ShownRequest(), work);
    if (!TakeRequest(i, verdict, work, out)) {
      return;
    }
  }
  if (!steps.features.fallback && request.endpoint->handling == heads::Handling::kRelay) {
    attempt.route.count = 1;
  }
  Proceed(out);
}

// False: the exchange waits for a reply, or the request has been answered.
bool Exchange::State::TakeRequest(size_t step, Verdict verdict, const steps::Work& work, Outbox& out) {
  switch (verdict) {
    case Verdict::kPass:
      return true;
    case Verdict::kReplace:
      return ReplaceBody(work.text, out);
    case Verdict::kHold:
      AURORA_CHECK(verdict != Verdict::kHold);  // a complete request has no later text
      return false;
    case Verdict::kBlock:
      Fail(work.error, work.outcome, out);
      return false;
    case Verdict::kAsk:
      phase = Phase::kAsk;
      Ask(static_cast<int>(step), work.question, out);
      return false;
  }
  return false;
}

// The new body may name another model, so it is read and routed again. False: the request was refused.
bool Exchange::State::ReplaceBody(std::string_view body, Outbox& out) {
  const std::string_view front = ctx.arena->Copy(request.keep.view().substr(0, request.body_begin()));
  const std::string_view text = ctx.arena->Copy(body);
  const bool relay = request.endpoint->handling == heads::Handling::kRelay;
  request.keep.Clear();
  request.keep.Reserve(*ctx.buffers, front.size() + text.size() + kModelNameMax);
  request.keep.Append(*ctx.buffers, front);
  request.keep.Append(*ctx.buffers, text);
  request.body_size = static_cast<uint32_t>(text.size());
  request.asked_size = 0;
  return !relay || (ScanBody(out) && ResolveModel(out));
}

// Reads the usage that an event reports, and shows the event to every step that wants it, starting with the last step.
// kPass: the event is forwarded unchanged. Any other verdict is that of the step with index `step`.
Verdict Exchange::State::ShowEvent(std::string_view raw, int& step, steps::Work& work) {
  if (llm::IsErrorEvent(raw) && record.error.view().empty()) [[unlikely]] {
    NoteError(raw);
  }
  const bool reports = record.status < 300 && llm::MayReportUsage(raw);
  const auto wanted =
      static_cast<uint8_t>(steps.sees() & (Step::kEvents | (reports ? Step::kUsageEvents : 0)));
  if (!reports && wanted == 0) [[likely]] {
    return Verdict::kPass;
  }
  char* scratch = ctx.arena->Allocate(raw.size());
  const llm::SseEvent event = llm::ParseSseEvent(raw, scratch);
  if (event.data.data() < scratch || event.data.data() >= scratch + raw.size()) {
    ctx.arena->ShrinkTo(scratch);  // the event has one data line, which was read in place
  }
  if (reports) {
    answer.meter.ReadWhole(event.data, record.tokens);
  }
  for (step = static_cast<int>(steps.size()) - 1; wanted != 0 && step >= 0; --step) {
    Step& next = steps[static_cast<size_t>(step)];
    if ((next.sees() & wanted) != 0) {
      const Verdict verdict = next.OnEvent({raw, event.data}, work);
      if (verdict != Verdict::kPass) {
        return verdict;
      }
    }
  }
  return Verdict::kPass;
}

// Acts on a verdict about one event. The steps with a lower index then see the event that results. False: the exchange
// waits for a reply, or is over.
bool Exchange::State::TakeEvent(int step, Verdict verdict, std::string_view shown, const steps::Work& work,
                                Outbox& out) {
  switch (verdict) {
    case Verdict::kPass:
      return RunEvents(step - 1, shown, false, out);
    case Verdict::kReplace:
      return RunEvents(step - 1, work.text, false, out);
    case Verdict::kHold:
      return true;
    case Verdict::kBlock:
      BlockStream(step, work, out);
      return false;
    case Verdict::kAsk: {
      Waiting& waiting = WaitingState();
      waiting.body.Clear();
      waiting.done.Clear();
      waiting.body.Append(*ctx.buffers, shown);
      waiting.shown = shown.size();
      waiting.last = waiting.step_ended = false;
      out.pause_upstream = attempt.active;
      Ask(step, work.question, out);
      return false;
    }
  }
  return false;
}

void Exchange::State::BlockStream(int step, const steps::Work& work, Outbox& out) {
  const bool policy = static_cast<size_t>(step) < policy_steps;
  // The error of a translation holds the provider's own words.
  NoteFirstError(policy ? std::string(work.error.message) : llm::WithoutEchoes(work.error.message, SentNow()));
  if (answer.undecided) {
    const int status = work.error.status;
    FailUndecided(policy || (status < 500 && status != 429) ? AttemptFailure::kNone
                  : status == 429                           ? AttemptFailure::kRateLimited
                                                            : AttemptFailure::kServerError,
                  work.error, work.outcome, out);
    return;
  }
  DropUpstream(out);
  out.close_client = true;  // a translation would only say that the answer broke off
  record.response_bytes += answer.writer.Break(request.dialect, work.error, false, *ctx.arena, out.client);
  Finish(work.outcome, out);
}

// Shows complete events to the steps from `step` down to the first, then sends them to the client. `last`: the stream
// ends after them.
bool Exchange::State::RunEvents(int step, std::string_view events, bool last, Outbox& out) {
  for (; step >= 0; --step) {
    if ((steps[static_cast<size_t>(step)].sees() & Step::kEvents) == 0) {
      continue;
    }
    WaitingState().done.Clear();
    if (!RunStep(step, events, last, out)) {
      return false;
    }
    events = ctx.arena->Copy(answer.waiting->done.view());
  }
  EmitEvents(events, out);
  return true;
}

void Exchange::State::EmitEvents(std::string_view events, Outbox& out) {
  if (answer.undecided && !events.empty()) {
    Decide(out);
  }
  Emit(events, out);
}

// Shows events to one step. The events that it lets through are added to `waiting->done`.
bool Exchange::State::RunStep(int step, std::string_view events, bool last, Outbox& out) {
  Waiting& waiting = WaitingState();
  Step& seeing = steps[static_cast<size_t>(step)];
  llm::SseSplitter splitter;
  bool ended = !last;
  while (!events.empty() || !ended) {
    const std::string_view raw = events.substr(0, splitter.Next(events).bytes);
    events.remove_prefix(raw.size());
    steps::Work work(*ctx.arena);
    Verdict verdict = Verdict::kPass;
    if (raw.empty()) {
      ended = true;
      verdict = seeing.OnEnd(work);
    } else {
      char* scratch = ctx.arena->Allocate(raw.size());
      verdict = seeing.OnEvent({raw, llm::ParseSseEvent(raw, scratch).data}, work);
    }
    switch (verdict) {
      case Verdict::kPass:
        waiting.done.Append(*ctx.buffers, raw);
        break;
      case Verdict::kReplace:
        waiting.done.Append(*ctx.buffers, work.text);
        break;
      case Verdict::kHold:
        break;
      case Verdict::kBlock:
        if (waiting.done.size() > 0 || !answer.undecided) {
          EmitEvents(ctx.arena->Copy(waiting.done.view()), out);
        }
        BlockStream(step, work, out);
        return false;
      case Verdict::kAsk: {
        const std::string_view shown = ctx.arena->Copy(raw);
        const std::string_view rest = ctx.arena->Copy(events);
        waiting.body.Clear();
        waiting.body.Append(*ctx.buffers, shown);
        waiting.body.Append(*ctx.buffers, rest);
        waiting.shown = shown.size();
        waiting.last = last;
        waiting.step_ended = last && ended;
        out.pause_upstream = attempt.active;
        Ask(step, work.question, out);
        return false;
      }
    }
  }
  return true;
}

// Shows a complete answer to the steps from `step` down to the first, then sends it to the client.
void Exchange::State::ShowAnswer(int step, std::string_view body, Outbox& out) {
  for (; step >= 0; --step) {
    Step& seeing = steps[static_cast<size_t>(step)];
    if ((seeing.sees() & Step::kAnswer) != 0) {
      steps::Work work(*ctx.arena);
      const Verdict verdict = seeing.OnAnswer(answer.waiting->status, body, work);
      if (!TakeAnswer(step, verdict, work, body, out)) {
        return;
      }
    }
  }
  if (answer.early) {
    AnswerAsEvent(body, out);
    return;
  }
  if (attempt.translation != nullptr) {
    AnswerTranslated(body, out);
    return;
  }
  const std::string_view lines = ctx.arena->Copy(answer.waiting->lines.view());
  record.response_bytes += answer.writer.RelayWhole(lines, AskerNow(), body, *ctx.arena, out.client);
  request.close = request.close || !answer.writer.keeps_connection();
  EndAnswer(out);
}

bool Exchange::State::TakeAnswer(int step, Verdict verdict, const steps::Work& work, std::string_view& body,
                                 Outbox& out) {
  switch (verdict) {
    case Verdict::kPass:
      return true;
    case Verdict::kReplace:
      body = work.text;
      return true;
    case Verdict::kHold:
      AURORA_CHECK(verdict != Verdict::kHold);  // a complete answer has no later text
      return false;
    case Verdict::kBlock:
      Fail(work.error, work.outcome, out);
      return false;
    case Verdict::kAsk: {
      const std::string_view kept = ctx.arena->Copy(body);
      answer.waiting->body.Clear();
      answer.waiting->body.Append(*ctx.buffers, kept);
      Ask(step, work.question, out);
      return false;
    }
  }
  return false;
}

// Takes the reply to a question. Status 0: no reply came in time.
void Exchange::State::OnReplied(int status, std::string_view reply, Outbox& out) {
  if (!asking()) {
    return;
  }
  Waiting& waiting = *answer.waiting;
  waiting.asking = false;
  steps::Work work(*ctx.arena);
  const Verdict verdict = steps[static_cast<size_t>(waiting.step)].OnReply(status, reply, work);
  if (phase == Phase::kAsk) {
    phase = Phase::kReadBody;
    if (TakeRequest(static_cast<size_t>(waiting.step), verdict, work, out)) {
      ShowRequest(static_cast<size_t>(waiting.step) + 1, out);
    }
    return;
  }
  Touch();
  if (answer.reading == Reading::kWhole) {
    std::string_view body = ctx.arena->Copy(waiting.body.view());
    if (TakeAnswer(waiting.step, verdict, work, body, out)) {
      ShowAnswer(waiting.step - 1, body, out);
    }
    return;
  }
  const std::string_view shown = ctx.arena->Copy(waiting.body.view().substr(0, waiting.shown));
  const std::string_view rest = ctx.arena->Copy(waiting.body.view().substr(waiting.shown));
  switch (verdict) {
    case Verdict::kPass:
      waiting.done.Append(*ctx.buffers, shown);
      break;
    case Verdict::kReplace:
      waiting.done.Append(*ctx.buffers, work.text);
      break;
    case Verdict::kHold:
      break;
    case Verdict::kBlock:
      BlockStream(waiting.step, work, out);
      return;
    case Verdict::kAsk:
      Ask(waiting.step, work.question, out);
      return;
  }
  if (RunStep(waiting.step, rest, waiting.last && !waiting.step_ended, out)) {
    GoOnWithEvents(out);
  }
}

// The asking step has seen all its events. The steps with a lower index see them next, followed by the bytes that
// arrived in the meantime.
void Exchange::State::GoOnWithEvents(Outbox& out) {
  Waiting& waiting = *answer.waiting;
  const bool last = waiting.last;
  const std::string_view events = ctx.arena->Copy(waiting.done.view());
  if (!RunEvents(waiting.step - 1, events, last, out)) {
    return;
  }
  if (last) {
    EndAnswer(out);
    return;
  }
  const std::string_view later = ctx.arena->Copy(waiting.later.view());
  waiting.later.Clear();
  if (!later.empty()) {
    RelayEvents(later, out);
    if (asking() || phase == Phase::kFinished) {
      return;
    }
  }
  if (waiting.ended) {
    waiting.ended = false;
    CompleteAnswer(out);
  } else {
    out.resume_upstream = !answer.client_blocked;
  }
}

}  // namespace aurora::exchange
