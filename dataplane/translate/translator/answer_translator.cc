#include <algorithm>
#include <utility>

#include "dataplane/http/payload/sse.h"
#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kEndOfStream = "[DONE]";

// 24 letters and digits that follow from 64 random bits.
std::string IdOf(uint64_t random) {
  constexpr std::string_view kDigits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  std::string id;
  for (int i = 0; i < 24; ++i) {
    random = random * 6364136223846793005 + 1442695040888963407;
    id += kDigits[(random >> 33) % kDigits.size()];
  }
  return id;
}

}  // namespace

AnswerTranslator::AnswerTranslator(AnswerFacts facts)
    : client_(facts.client),
      provider_(facts.provider),
      stream_(facts.plan.stream),
      tools_(std::move(facts.plan.tools)) {
  switch (client_) {
    case Protocol::kChat:
      writer_.emplace<ChatAnswerWriter>();
      break;
    case Protocol::kResponses:
      writer_.emplace<ResponsesAnswerWriter>();
      break;
    case Protocol::kMessages:
      writer_.emplace<MessagesAnswerWriter>();
      break;
    case Protocol::kGemini:
      writer_.emplace<GeminiAnswerWriter>();
      break;
    case Protocol::kConverse:
      writer_.emplace<ConverseAnswerWriter>();
      break;
    case Protocol::kCohere:
      writer_.emplace<CohereAnswerWriter>();
      break;
  }
  AppendEscaped(head_.model, facts.model);
  AppendEscaped(head_.provider, facts.provider_name);
  head_.id = IdOf(facts.random);
  head_.created_s = facts.unix_time_s;
  head_.stream_usage = facts.plan.stream_usage;
  answer_.searches = facts.plan.searches;
}

std::string_view AnswerTranslator::content_type() const {
  const bool refused = answer_.failure.status != 0 && !sent_;
  return !stream_ || refused              ? "application/json"
         : client_ == Protocol::kConverse ? "application/vnd.amazon.eventstream"
                                          : "text/event-stream";
}

AnswerSink AnswerTranslator::Sink(Workspace& workspace) {
  workspace.Reset();
  return AnswerSink(answer_, open_, tools_, workspace.events, workspace.arena, head_.id);
}

void AnswerTranslator::Read(Json document, AnswerSink& sink) const {
  switch (provider_) {
    case Protocol::kChat:
      ReadChatAnswer(document, sink);
      return;
    case Protocol::kResponses:
      ReadResponsesAnswer(document, sink);
      return;
    case Protocol::kMessages:
      ReadMessagesAnswer(document, sink);
      return;
    case Protocol::kGemini:
      ReadGeminiAnswer(document, sink);
      return;
    case Protocol::kConverse:
      ReadConverseAnswer(document, sink);
      return;
    case Protocol::kCohere:
      ReadCohereAnswer(document, sink);
  }
}

int AnswerTranslator::ReadWhole(Workspace& workspace, int status, std::string_view body, std::string& out) {
  if (status >= 300) {
    answer_.failure = TranslateError(workspace, provider_, client_, status, body, error_kind_);
    WriteError(client_, answer_.failure, out);
    return answer_.failure.status;
  }
  AnswerSink sink = Sink(workspace);
  if (workspace.tree.Parse(body)) {
    Read(workspace.tree.root(), sink);
  }
  if (answer_.failure.status == 0 && !answer_.begun) {
    sink.Fail(502, "", "The provider's answer could not be read.");
  }
  if (answer_.failure.status != 0) {
    answer_.failure.status = ClientStatus(client_, answer_.failure.status);
    WriteError(client_, answer_.failure, out);
    return answer_.failure.status;
  }
  sink.End();
  // The writers of whole answers need the events of each block together. Calls may have been open side by side.
  std::stable_sort(workspace.events.begin(), workspace.events.end(),
                   [](const Event& a, const Event& b) { return a.index < b.index; });
  if (stream_) {
    Write(workspace, out);
  } else {
    finished_ = true;
    std::visit([&](auto& writer) { writer.WriteWhole(head_, answer_, workspace.events, out); }, writer_);
  }
  return 200;
}

AnswerTranslator::State AnswerTranslator::ReadEvent(Workspace& workspace, std::string_view event, std::string& out) {
  if (finished_) {
    return State::kComplete;
  }
  AnswerSink sink = Sink(workspace);
  bytes_ += event.size();
  if (bytes_ > kStreamBytesMax) {
    sink.Fail(502, "", "The provider's answer is too long.");
  } else {
    ReadFrameOrEvent(workspace, event, sink);
  }
  return Write(workspace, out);
}

void AnswerTranslator::ReadFrameOrEvent(Workspace& workspace, std::string_view event, AnswerSink& sink) {
  if (provider_ == Protocol::kConverse) {
    const llm::Frame frame = llm::ReadFrame(event);
    if (frame.valid && workspace.tree.Parse(frame.payload)) {
      ReadConverseEvent(frame, workspace.tree.root(), sink);
    } else {
      sink.Fail(502, "", "A frame of the provider's answer is damaged.");
    }
    return;
  }
  const llm::SseEvent parsed = llm::ParseSseEvent(event, workspace.arena.Allocate(event.size()));
  if (!parsed.has_data || parsed.data.empty()) {
    return;
  }
  if (parsed.data == kEndOfStream) {
    if (answer_.stop != Stop::kNone) {
      sink.End();
    }
  } else if (workspace.tree.Parse(parsed.data)) {
    Read(workspace.tree.root(), sink);
  } else {
    sink.Fail(502, "", "An event of the provider's answer is not valid JSON.");
  }
}

AnswerTranslator::State AnswerTranslator::End(Workspace& workspace, std::string& out) {
  if (finished_) {
    return State::kComplete;
  }
  AnswerSink sink = Sink(workspace);
  // These protocols have no event that must come last.
  const bool open_end =
      provider_ == Protocol::kGemini || provider_ == Protocol::kChat || provider_ == Protocol::kConverse;
  if (open_end && answer_.stop != Stop::kNone) {
    sink.End();
  } else {
    sink.Fail(502, "", "The provider's answer broke off.");
  }
  return Write(workspace, out);
}

AnswerTranslator::State AnswerTranslator::Write(Workspace& workspace, std::string& out) {
  const bool failed = answer_.failure.status != 0;
  const size_t before = out.size();
  if (failed && !sent_) {
    answer_.failure.status = ClientStatus(client_, answer_.failure.status);
    return State::kFailed;
  }
  std::visit(
      [&](auto& writer) {
        if (!started_ && (answer_.begun || !workspace.events.empty())) {
          started_ = true;
          writer.Start(head_, answer_, out);
        }
        for (const Event& event : workspace.events) {
          writer.Write(head_, event, out);
        }
        if (failed) {
          writer.Fail(head_, answer_, out);
        } else if (answer_.ended) {
          writer.Finish(head_, answer_, out);
        }
      },
      writer_);
  sent_ = sent_ || out.size() > before;
  finished_ = failed || answer_.ended;
  return finished_ ? State::kComplete : State::kOpen;
}

}  // namespace aurora::dialect
