#include "dataplane/proxy/exchange/filter_chain.h"

#include "dataplane/base/memory/arena.h"
#include "dataplane/http/payload/sse.h"
#include "shared/base/check.h"

namespace aurora::exchange {

using steps::Step;
using steps::Verdict;

namespace {

bool Stops(Verdict verdict) {
  return verdict == Verdict::kAsk || verdict == Verdict::kBlock;
}

// What goes on after a verdict that does not stop the chain.
std::string_view OutputOf(Verdict verdict, std::string_view input, const steps::Work& work) {
  return verdict == Verdict::kPass ? input : verdict == Verdict::kReplace ? work.text : std::string_view();
}

}  // namespace

FilterChain::Pending& FilterChain::pending() {
  if (pending_ == nullptr) {
    pending_ = std::make_unique<Pending>();
  }
  return *pending_;
}

Filtered FilterChain::Stop(int filter, Verdict verdict, const steps::Work& work) {
  AURORA_CHECK(Stops(verdict));  // kHold is allowed only for events
  pending().filter = filter;
  if (verdict == Verdict::kBlock) {
    memory::Arena& arena = *context_.arena;  // the filter may reuse its texts before the error is written
    const llm::ApiError& error = work.error;
    pending_->rejection = {{error.status, arena.Copy(error.code), arena.Copy(error.message), arena.Copy(error.param)},
                           work.outcome};
    return {Filtered::kBlock};
  }
  AURORA_CHECK(work.question != nullptr &&
               (work.question->server != nullptr || work.question->job != nullptr || work.question->start));
  pending_->asking = true;
  return {Filtered::kAsk, {}, work.question};
}

Verdict FilterChain::Reply(int status, std::string_view reply, steps::Work& work) {
  pending_->asking = false;
  return At(pending_->filter).OnReply(status, reply, work);
}

Filtered FilterChain::ReplaceRequest(const steps::Work& work) {
  if (!work.edits.empty()) {
    pending().edits = work.edits;
  }
  return {Filtered::kReplace, work.text};
}

Filtered FilterChain::BeginRequest(const steps::Request& request) {
  policy_count_ = static_cast<uint8_t>(list_.size());
  return ContinueRequest(request);
}

Filtered FilterChain::ContinueRequest(const steps::Request& request) {
  while (next_ < policy_count_) {
    const int filter = next_++;
    if ((At(filter).sees() & Step::kRequest) == 0) {
      continue;
    }
    steps::Work work(*context_.arena, true);
    const Verdict verdict = At(filter).OnRequest(request, work);
    if (verdict != Verdict::kPass) {
      return verdict == Verdict::kReplace ? ReplaceRequest(work) : Stop(filter, verdict, work);
    }
  }
  return {};
}

Filtered FilterChain::OnRequestReply(int status, std::string_view reply, const steps::Request& request) {
  steps::Work work(*context_.arena);
  const Verdict verdict = Reply(status, reply, work);
  if (verdict == Verdict::kPass) {
    return ContinueRequest(request);
  }
  return verdict == Verdict::kReplace ? ReplaceRequest(work) : Stop(pending_->filter, verdict, work);
}

void FilterChain::OnAttempt(const steps::Attempt& attempt, steps::Edits& edits) const {
  steps::Work work(*context_.arena);
  for (size_t i = 0; i < list_.size(); ++i) {
    list_[i].OnAttempt(attempt, edits, work);
  }
}

// Most events pass unchanged, so they are shown without a copy until a filter does something else.
Filtered FilterChain::OnEvent(const steps::Event& event, uint8_t wanted) {
  steps::Work work(*context_.arena);
  for (int filter = last(); filter >= 0; --filter) {
    const Verdict verdict = (At(filter).sees() & wanted) == 0 ? Verdict::kPass : At(filter).OnEvent(event, work);
    if (verdict == Verdict::kAsk) {
      Hold(event.raw, {});
      pending_->passed.Clear();
      pending_->stream_ends = pending_->saw_end = false;
    }
    if (Stops(verdict)) {
      return Stop(filter, verdict, work);
    }
    if (verdict == Verdict::kHold) {
      return {Filtered::kReplace};
    }
    if (verdict == Verdict::kReplace) {
      // The filter may reuse its text for the next event, which it can see before this one is sent.
      return RunEvents(filter - 1, work.arena.Copy(work.text), false);
    }
  }
  return {};
}

// Shows complete events to the filters from `filter` down to the first.
Filtered FilterChain::RunEvents(int filter, std::string_view events, bool ends) {
  for (; filter >= 0; --filter) {
    if ((At(filter).sees() & Step::kEvents) == 0) {
      continue;
    }
    pending().passed.Clear();
    const Filtered filtered = RunFilter(filter, events, ends);
    if (filtered.kind != Filtered::kReplace) {
      return filtered;
    }
    events = filtered.text;
  }
  return {Filtered::kReplace, events};
}

// Shows events to one filter, and adds those that it lets through to Pending::passed.
Filtered FilterChain::RunFilter(int filter, std::string_view events, bool ends) {
  memory::Arena& arena = *context_.arena;
  llm::SseSplitter splitter;
  bool end_due = ends;
  while (!events.empty() || end_due) {
    const std::string_view raw = events.substr(0, splitter.Next(events).bytes);
    events.remove_prefix(raw.size());
    steps::Work work(arena);
    end_due = end_due && !raw.empty();
    const Verdict verdict = raw.empty() ? At(filter).OnEnd(work)
                                        : At(filter).OnEvent(steps::ParseEvent(raw, arena.Allocate(raw.size())), work);
    if (verdict == Verdict::kAsk) {
      Hold(arena.Copy(raw), arena.Copy(events));
      pending_->stream_ends = ends;
      pending_->saw_end = ends && !end_due;
      return Stop(filter, verdict, work);
    }
    if (verdict == Verdict::kBlock) {
      return {Stop(filter, verdict, work).kind, arena.Copy(pending_->passed.view())};
    }
    pending_->passed.Append(*context_.buffers, OutputOf(verdict, raw, work));
  }
  return {Filtered::kReplace, arena.Copy(pending_->passed.view())};
}

// Keeps the input of a filter while it waits.
void FilterChain::Hold(std::string_view asked, std::string_view rest) {
  pending().input.Clear();
  pending_->input.Append(*context_.buffers, asked);
  pending_->input.Append(*context_.buffers, rest);
  pending_->asked_size = asked.size();
}

Filtered FilterChain::OnEventReply(int status, std::string_view reply) {
  steps::Work work(*context_.arena);
  const int filter = pending_->filter;
  const Verdict verdict = Reply(status, reply, work);
  if (Stops(verdict)) {
    return Stop(filter, verdict, work);
  }
  const std::string_view input = context_.arena->Copy(pending_->input.view());
  pending_->passed.Append(*context_.buffers, OutputOf(verdict, input.substr(0, pending_->asked_size), work));
  const bool ends = pending_->stream_ends;
  const Filtered filtered = RunFilter(filter, input.substr(pending_->asked_size), ends && !pending_->saw_end);
  return filtered.kind == Filtered::kReplace ? RunEvents(filter - 1, filtered.text, ends) : filtered;
}

Filtered FilterChain::RunResponse(int filter, int status, std::string_view body, bool original) {
  for (; filter >= 0; --filter) {
    if ((At(filter).sees() & Step::kAnswer) == 0) {
      continue;
    }
    steps::Work work(*context_.arena, original);
    const Verdict verdict = At(filter).OnAnswer(status, body, work);
    if (verdict == Verdict::kAsk) {
      Hold(original ? std::string_view() : body, {});
      pending_->original = original ? std::optional(body) : std::nullopt;
    }
    if (verdict != Verdict::kPass && verdict != Verdict::kReplace) {
      return Stop(filter, verdict, work);
    }
    body = OutputOf(verdict, body, work);
    original = original && verdict == Verdict::kPass;
    if (&At(filter) == translation_.get() && translation_->wrote_stream()) {
      return RunEvents(filter - 1, body, true);
    }
  }
  return {Filtered::kReplace, body};
}

Filtered FilterChain::OnResponseReply(int status, std::string_view reply, int response_status) {
  steps::Work work(*context_.arena);
  const int filter = pending_->filter;
  const Verdict verdict = Reply(status, reply, work);
  if (verdict != Verdict::kPass && verdict != Verdict::kReplace) {
    return Stop(filter, verdict, work);
  }
  if (verdict == Verdict::kPass && pending_->original.has_value()) {
    return RunResponse(filter - 1, response_status, *pending_->original, true);
  }
  return RunResponse(filter - 1, response_status,
                     verdict == Verdict::kPass ? context_.arena->Copy(pending_->input.view()) : work.text, false);
}

}  // namespace aurora::exchange
