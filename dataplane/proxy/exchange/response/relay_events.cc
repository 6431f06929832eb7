// Streams: each complete event is forwarded at once, byte for byte unless a filter changes it.
#include <string>
#include <utility>

#include "dataplane/base/scan/scan.h"
#include "dataplane/proxy/exchange/response/response_relay.h"
#include "dataplane/translate/clouds/chunk_usage.h"

namespace aurora::exchange {

using steps::ResponseFilter;

namespace {

// The headers of a frame say so, and they stand at its beginning.
bool BeginsException(std::string_view event) {
  constexpr size_t kHeadersMax = 512;
  constexpr std::string_view kOfEvent(":message-type\7\0\5event", 21);
  return event.starts_with('\0') && !scan::Contains(event.substr(0, kHeadersMax), kOfEvent);
}

}  // namespace

ResponseRelay::Result ResponseRelay::ReadEvents(std::string_view bytes, Outbox& out) {
  Approved run;  // adjacent events are written as one piece
  while (!bytes.empty() && !filters_.waiting()) {
    const llm::SseSplitter::Step step = splitter_.Next(bytes);
    const std::string_view part = bytes.substr(0, step.bytes);
    bytes.remove_prefix(step.bytes);
    Filtered filtered;
    if (reading_ == Reading::kLongEvent) [[unlikely]] {
      ReadLongEvent(part, step.complete);
      filtered.output = filters_.Bypass(ResponseFilter::kEvents, MaskPart(part, step.complete));
    } else if (step.belated) [[unlikely]] {
      filtered.output = Approved("\n").Part(0, static_cast<size_t>(!added_lf_));
    } else if (!step.complete) {
      Write(run, out);
      return HoldPart(part, out);
    } else {
      if (!carry_.empty()) [[unlikely]] {
        carry_.Append(*context_.buffers, part);
      }
      const std::string_view event = carry_.empty() ? part : TakeCarry();
      added_lf_ = event.ends_with("\r\n\r");  // a filter may hold the event, so its LF cannot follow later
      filtered = FilterEvent(added_lf_ ? context_.arena->Join({event, "\n"}) : event);
    }
    if (filtered.kind != Filtered::kPassed) [[unlikely]] {
      Write(std::exchange(run, {}), out);
      if (const Result result = OnEvents(filtered, out); result.kind != Result::kRunning) {
        return result;
      }
    } else if (!run.Extend(filtered.output)) {
      Write(std::exchange(run, filtered.output), out);
    }
  }
  Write(run, out);
  return bytes.empty() ? Result() : Hold(bytes);  // the provider is paused, but these were on their way
}

void ResponseRelay::Note(const llm::EventFacts& facts) {
  completion_.Read(facts);
  if (!facts.error.empty()) [[unlikely]] {
    NoteProviderError(context_.arena->Join({R"({"error":)", facts.error, "}"}));
    failure_ = FailureOf(llm::ClassOf(facts));
  }
  if (held_ != nullptr && held_->terms.has_value()) [[unlikely]] {
    held_->terms->OnFacts(facts);
  }
  if (tracer_.active()) [[unlikely]] {
    tracer_.OnFacts(facts);
  }
}

// Reads the usage, the error and the end that an event reports, and shows it to the filters.
Filtered ResponseRelay::FilterEvent(std::string_view raw) {
  if (completion_.empty() && raw.starts_with(llm::kByteOrderMark)) [[unlikely]] {
    raw.remove_prefix(llm::kByteOrderMark.size());  // SDKs would lose the event, as would any client after a keep-alive
  }
  llm::SseEvent event = steps::ParseFields(raw, *context_.arena);
  if (deltas_ == nullptr) [[unlikely]] {
    deltas_ = std::make_unique<llm::RepeatedDeltas>();
  }
  llm::EventFacts facts{.quarters = deltas_->QuartersOf(raw)};
  if (facts.quarters == 0) {
    facts = llm::ReadFacts(event);
    if (llm::MayBeErrorEvent(event, facts, request_.rules().action == routes::Action::kGenerate)) [[unlikely]] {
      raw = secrets().MaskEvent(raw, *context_.arena);
      event = steps::ParseFields(raw, *context_.arena);
      facts = llm::ReadFacts(event);
    }
    if (completion_.empty()) {  // The event with the usage may not repeat the tier, or may never come.
      meter_.ReadTier(event.data, tokens_);
    }
    Note(facts);
    if (!facts.stop_reason.empty() || facts.blocked || facts.closes) {
      NoteStop(event.data);
    }
    deltas_->Learn(raw, event.data, facts);
  }

  unreported_ += static_cast<uint32_t>(facts.quarters);
  streamed_ += static_cast<uint32_t>(facts.quarters);
  if (facts.has_usage) {
    ReadUsageEvent(event, raw);
    if (hides_usage_ && llm::IsUsageOnlyChunk(event.data)) {
      return {};
    }
  }
  return filters_.sees(ResponseFilter::kEvents)
             ? filters_.OnEvent({raw, event.data, event.has_foreign_line})
             : Filtered{Filtered::kPassed, filters_.Bypass(ResponseFilter::kEvents, raw)};
}

// A chunk of InvokeModel is decoded only here. If it hides an error, both arguments are replaced by their masked form.
void ResponseRelay::ReadUsageEvent(llm::SseEvent& event, std::string_view& raw) {
  const int64_t before = tokens_.output;
  if (event.frame && event.event == "chunk") [[unlikely]] {
    const clouds::MeteredChunk chunk = clouds::MeterChunk(event.data, meter_, tokens_);
    unreported_ += chunk.quarters;
    streamed_ += chunk.quarters;
    if (chunk.is_error) {
      raw = context_.arena->Copy(clouds::MaskedChunkFrame(event.data, secrets()));
      event = steps::ParseFields(raw, *context_.arena);
    }
  } else {
    meter_.ReadWhole(event.data, tokens_);
  }
  unreported_ = tokens_.output == before ? unreported_ : 0;

  if (held_ != nullptr && held_->terms.has_value()) [[unlikely]] {
    held_->terms->OnUsageEvent(event.data);
  }
}

// Acts on what the filters have made of some content.
ResponseRelay::Result ResponseRelay::OnEvents(const Filtered& filtered, Outbox& out) {
  Write(filtered.output, out);
  if (filtered.kind == Filtered::kWaiting) {
    out.ask = filters_.call().Share();
    Pace(out);
  } else if (filtered.kind == Filtered::kBlocked) {
    return {Result::kBlocked};
  } else if (filters_.ends()) {
    Commit(out);  // even if a filter has dropped every event
    return {Result::kComplete};
  }
  return {};
}

void ResponseRelay::Write(Approved bytes, Outbox& out) {
  const std::string_view text = bytes.bytes();
  if (text.empty()) {
    return;
  }
  Commit(out);
  if (provider_done_ && reads_events()) [[unlikely]] {
    if (open_event_) {
      open_event_ = false;
      Write("\n\n", out);
    }
    open_event_ = !text.starts_with('\0') && !text.ends_with("\n\n") && !text.ends_with("\n\r\n") &&
                  !text.ends_with('\r') && text != "\n";
  }
  client_.Write(bytes, out);
  if (fill_ != nullptr) [[unlikely]] {
    fill_->Add(bytes);
  }
}

// A translated stream has produced its first event. From here on no other provider can be tried.
void ResponseRelay::Commit(Outbox& out) {
  if (client_.committed()) [[likely]] {
    return;
  }
  client_.set_upstream_id(held().upstream_id.view());
  client_.provisional()
      ? client_.Confirm()
      : client_.BeginStream(translation_->stream_type(), TranslationHeaders(*translation_, *context_.arena), out);
  client_.EnableKeepAlive(request_.takes_comments());
  request_.Release(!out.upstream.empty());
}

std::string_view ResponseRelay::TakeCarry() {
  const std::string_view bytes = context_.arena->Copy(carry_.view());
  carry_.Release();
  return bytes;
}

// Keeps the start of an event until the rest arrives.
ResponseRelay::Result ResponseRelay::HoldPart(std::string_view part, Outbox& out) {
  carry_.Append(*context_.buffers, part);
  // A frame can be masked only as a whole, because of its checksum.
  const bool is_long_exception = carry_.size() > kEventBytesMax && BeginsException(carry_.view());
  if (filters_.sees(ResponseFilter::kEvents) || client_.bedrock_form() || is_long_exception) [[unlikely]] {
    return carry_.size() > context_.options.body_bytes_max
               ? Result{Result::kUnusable, "an event is larger than this gateway can check"}
               : Result();
  }
  // Complete comment lines before an event are forwarded at once, because they keep the client's connection alive.
  size_t size = 0;
  for (const std::string_view kept = carry_.view(); kept.substr(size).starts_with(':');) {
    const size_t end = kept.find('\n', size);
    if (end == std::string_view::npos) {
      break;
    }
    size = end + 1;
  }
  if (size > 0) {
    const std::string_view comments = context_.arena->Copy(carry_.view().substr(0, size));
    Write(filters_.Bypass(ResponseFilter::kEvents, secrets().Mask(comments, *context_.arena)), out);
    carry_.ConsumeFront(size);
  }
  if (carry_.size() > kEventBytesMax) {
    const std::string_view event = TakeCarry();
    error_scan_ = {};
    if (event.starts_with('\0') || llm::FirstLine(event).ends_with("error")) {
      error_scan_.Decide(/*is_error=*/event.front() != '\0');
    }
    Write(filters_.Bypass(ResponseFilter::kEvents, MaskPart(event, /*last=*/false)), out);
    ReadLongEvent(event, false);
    added_lf_ = false;
  }
  return {};
}

void ResponseRelay::ReadLongEvent(std::string_view part, bool last) {
  deltas_.reset();
  reading_ = last ? Reading::kEvents : Reading::kLongEvent;
  held().long_event.Add(part);
  NoteStopInPart(part);
  meter_.ReadPart(part, carry_, *context_.buffers, tokens_);
  if (last) {
    meter_.End(carry_, tokens_);
    Note(std::exchange(held_->long_event, {}).ReadEvent());
  }
}

// A last event without its blank line takes the same path as any other.
ResponseRelay::Result ResponseRelay::ReadRest(const Result& incomplete, Outbox& out) {
  using llm::StreamRest;
  const std::string_view rest = TakeCarry();
  const StreamRest kind =
      llm::ClassifyRest(rest, rest.starts_with('\0') ? "" : steps::ParseEvent(rest, *context_.arena).data);
  if (kind == StreamRest::kDocument && llm::HasError(rest)) {
    return {Result::kIncomplete, context_.arena->Copy(ErrorTextOf(rest))};
  }
  const bool expects_json = until_close_ || request_.rules().action == routes::Action::kGenerate;
  if (lost_ || (kind >= StreamRest::kCutJson && completion_.known()) ||
      (kind == StreamRest::kCutJson && expects_json)) {
    return completion_.has_last_event() ? Result() : incomplete;
  }
  return kind == StreamRest::kBlank ? Result() : OnEvents(FilterEvent(rest), out);
}

// A stream of an unknown protocol is complete if HTTP says so.
bool ResponseRelay::IsComplete() const {
  if (lost_) {
    return completion_.has_last_event();
  }
  const bool failed = held_ != nullptr && !held_->error.empty();  // the provider has said so itself
  if (completion_.finished() || failed || (translates() && translation_->finished())) {
    return true;
  }
  const bool generates = request_.rules().action == routes::Action::kGenerate && request_.may_stream();
  return !completion_.known() && !(generates && (until_close_ || completion_.empty())) &&
         (!decompresses_ || held_->inflater->between_members());
}

ResponseRelay::Result ResponseRelay::EndStream(Outbox& out) {
  const Result incomplete = lost_ ? Result{Result::kLost} : Result{Result::kIncomplete, "the stream is incomplete"};
  if (reading_ == Reading::kLongEvent) {
    const bool known = completion_.known() || held_->long_event.ReadEvent().kind > llm::StreamKind::kUnknown;
    if (!held_->long_event.closed() && (known || until_close_)) {
      return incomplete;
    }
    ReadLongEvent({}, true);
    client_.Write(filters_.Bypass(ResponseFilter::kEvents, MaskPart("", /*last=*/true)), out);
    open_event_ = true;
  } else if (!carry_.empty()) {
    if (const Result result = ReadRest(incomplete, out); result.kind != Result::kRunning || filters_.waiting()) {
      return result;
    }
  }
  if (!IsComplete()) {
    return incomplete;
  }
  return filters_.sees(ResponseFilter::kEvents) ? OnEvents(filters_.OnStreamEnd(), out) : Result{Result::kComplete};
}

void ResponseRelay::Break(const llm::ApiError& error, Outbox& out) {
  fill_ = nullptr;
  // A translation ends the stream in the client's protocol. Its events may repeat the text, so they are filtered too.
  if (translates() && !translation_->finished() && !filters_.withholds()) {
    translation_->SetBreakReason(error);
    if (const Filtered end = filters_.OnStreamEnd(); end.kind == Filtered::kPassed && !end.output.bytes().empty()) {
      Write(end.output, out);
      client_.CloseConnection();
      client_.End(out);
      return;
    }
  }
  client_.Break(error, !between_events(), out);
}

}  // namespace aurora::exchange
