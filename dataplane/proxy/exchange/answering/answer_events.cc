// Relays a stream: each complete event is forwarded at once, byte for byte.
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {

void Exchange::State::RelayEvents(std::string_view bytes, Outbox& out) {
  size_t run = 0;  // start of the bytes that are not forwarded yet
  size_t pos = 0;
  steps::Work work(*ctx.arena);
  while (pos < bytes.size()) {
    const llm::SseSplitter::Step step = answer.splitter.Next(bytes.substr(pos));
    std::string_view event = bytes.substr(pos, step.bytes);
    pos += step.bytes;
    if (answer.reading == Reading::kLongEvent) {  // a long event is forwarded as it arrives
      MeterLongEvent(event, step.complete);
      answer.reading = step.complete ? Reading::kEvents : Reading::kLongEvent;
      continue;
    }
    if (step.belated) [[unlikely]] {  // it goes where its event went
      run = answer.last_event_dropped ? pos : run;
      continue;
    }
    if (!step.complete) {
      Emit(bytes.substr(run, pos - step.bytes - run), out);
      HoldPart(event, out);
      return;
    }
    const bool in_place = answer.carry.empty();
    if (!in_place) {
      answer.carry.Append(*ctx.buffers, event);
      event = ctx.arena->Copy(answer.carry.view());
      answer.carry.Release();
      run = pos;
    }
    int shown_to = 0;
    const steps::Verdict verdict = ShowEvent(event, shown_to, work);
    answer.last_event_dropped = verdict != steps::Verdict::kPass;
    if (verdict == steps::Verdict::kPass) [[likely]] {
      if (!in_place) {
        Emit(event, out);
      }
      continue;
    }
    if (in_place) {
      Emit(bytes.substr(run, pos - step.bytes - run), out);
      run = pos;
    }
    if (!TakeEvent(shown_to, verdict, event, work, out)) {
      if (asking()) {
        answer.waiting->later.Append(*ctx.buffers, bytes.substr(pos));
      }
      return;
    }
  }
  Emit(bytes.substr(run), out);
}

// Keeps the first part of an event until the rest arrives. An event that is too long to keep is forwarded in parts, but
// not past a step that must see it.
void Exchange::State::HoldPart(std::string_view part, Outbox& out) {
  answer.carry.Append(*ctx.buffers, part);
  if (answer.carry.view().front() == ':' && (steps.sees() & steps::Step::kEvents) == 0) {
    EmitComments(out);
  }
  if ((steps.sees() & steps::Step::kEvents) != 0) [[unlikely]] {
    if (answer.carry.size() > ctx.options.body_bytes_max) {
      DropUpstream(out);
      OnBroken("an event is larger than this gateway can check", model::Outcome::kServerError, out);
    }
    return;  // a step must see the event whole
  }
  if (answer.carry.size() > kEventBytesMax) {
    const std::string_view event = ctx.arena->Copy(answer.carry.view());
    Emit(event, out);
    answer.carry.Release();
    MeterLongEvent(event, false);
    answer.reading = Reading::kLongEvent;
    answer.last_event_dropped = false;
  }
}

// Forwards the complete comment lines before an event at once: they keep the client's connection alive.
void Exchange::State::EmitComments(Outbox& out) {
  const std::string_view kept = ctx.arena->Copy(answer.carry.view());
  size_t size = 0;
  while (size < kept.size() && kept[size] == ':') {
    const size_t end = kept.find('\n', size);
    if (end == std::string_view::npos) {
      break;
    }
    size = end + 1;
  }
  if (size > 0) {
    Emit(kept.substr(0, size), out);
    answer.carry.Release();
    answer.carry.Append(*ctx.buffers, kept.substr(size));
  }
}

// Reads the next part of an event that is too long to keep.
void Exchange::State::MeterLongEvent(std::string_view part, bool last) {
  if (record.status < 300) {
    answer.meter.ReadPart(part, answer.carry, *ctx.buffers, record.tokens);
    if (last) {
      answer.meter.End(answer.carry, record.tokens);
    }
  }
}

// The stream has ended, so the bytes kept so far are a last event without its blank line. False: a step has asked a
// question, or the answer is over.
bool Exchange::State::FlushEvents(Outbox& out) {
  if (answer.reading == Reading::kLongEvent) {
    MeterLongEvent({}, true);
  }
  const std::string_view rest = ctx.arena->Copy(answer.carry.view());
  answer.carry.Release();
  if ((steps.sees() & steps::Step::kEvents) != 0) [[unlikely]] {
    return RunEvents(static_cast<int>(steps.size()) - 1, rest, true, out);
  }
  if (!rest.empty()) {
    steps::Work work(*ctx.arena);
    int shown_to = 0;
    if (ShowEvent(rest, shown_to, work) == steps::Verdict::kPass) {
      Emit(rest, out);
    }
  }
  return true;
}

}  // namespace aurora::exchange
