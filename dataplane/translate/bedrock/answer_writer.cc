#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/bedrock/formats.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/thinking.h"

namespace aurora::dialect {
namespace {

std::string_view StopReasonOf(Stop stop) {
  switch (stop) {
    case Stop::kStopString:
      return "stop_sequence";
    case Stop::kLimit:
    case Stop::kPaused:
      return "max_tokens";
    case Stop::kContext:
      return "model_context_window_exceeded";
    case Stop::kToolCalls:
      return "tool_use";
    case Stop::kFiltered:
      return "content_filtered";
    case Stop::kNone:
    case Stop::kEnd:
      return "end_turn";
  }
  return "end_turn";
}

// The SDKs demand `metrics`. Nobody here has measured the model alone, so its latency is 0.
void WriteConverseUsage(const Usage& usage, JsonWriter& writer) {
  writer.Object("usage")
      .Number("inputTokens", std::max<int64_t>(0, usage.input - usage.cache_read - usage.cache_write))
      .Number("outputTokens", usage.output)
      .Number("totalTokens", usage.input + usage.output)
      .Number("cacheReadInputTokens", usage.cache_read)
      .Number("cacheWriteInputTokens", usage.cache_write)
      .EndObject();
  writer.Raw("metrics", R"({"latencyMs":0})");
}

// One frame, whose payload `write` completes.
template <class Write>
void ConverseFrame(std::string_view type, std::string& out, Write write, bool exception = false) {
  const size_t begin = llm::BeginFrame(type, exception, out);
  out += '{';
  JsonWriter writer(out);
  write(writer);
  out += '}';
  llm::EndFrame(begin, out);
}

void WriteConverseCitation(const Citation& citation, JsonWriter& writer) {
  writer.Object().Text("title", citation.title);
  writer.Array("sourceContent").Object().Text("text", citation.quote).EndObject().EndArray().Object("location");
  if (citation.document < 0) {
    writer.Object("web").Text("url", citation.url);
  } else {
    writer.Object(kConverseLocations[static_cast<size_t>(citation.unit)]).Number("documentIndex", citation.document);
    writer.Number("start", citation.from).Number("end", citation.to);
  }
  writer.EndObject().EndObject().EndObject();
}

// What an event adds to the content of a whole answer. `text` collects the deltas of a block.
void WriteContentPart(const AnswerHead& head, const Event& event, std::string& text, JsonWriter& writer) {
  const bool call = event.block == BlockKind::kToolCall;
  if (event.kind == Event::Kind::kOpen) {
    text.clear();
    writer.Object();
    if (call) {
      writer.Object("toolUse").Text("toolUseId", event.id).Text("name", event.name).Name("input");
    }
  } else if (event.kind == Event::Kind::kDelta) {
    text += event.text;
  } else if (call) {
    AppendArguments(writer.out(), text);
    writer.EndObject().EndObject();
  } else if (event.block == BlockKind::kThinking) {
    writer.Object("reasoningContent").Object("reasoningText").Text("text", text);
    writer.Text("signature", WrapThinking(head.provider, event.signature, event.hidden, {}));
    writer.EndObject().EndObject().EndObject();
  } else if (const std::span<const Citation> citations = CitationsOf(event); citations.empty()) {
    writer.Text("text", text).EndObject();
  } else {
    // Only a client that has enabled citations for a document looks for the text inside them.
    if (citations.front().document < 0) {
      writer.Text("text", text).EndObject().Object().Object("citationsContent");
    } else {
      writer.Object("citationsContent").Array("content").Object().Text("text", text).EndObject().EndArray();
    }
    writer.Array("citations");
    for (const Citation& citation : citations) {
      WriteConverseCitation(citation, writer);
    }
    writer.EndArray().EndObject().EndObject();
  }
}

}  // namespace

void ConverseAnswerWriter::Start(const AnswerHead&, const Answer&, std::string& out) {
  ConverseFrame("messageStart", out, [](JsonWriter& writer) { writer.Text("role", "assistant"); });
}

void ConverseAnswerWriter::Write(const AnswerHead& head, const Event& event, std::string& out) {
  const bool call = event.block == BlockKind::kToolCall;
  const bool thinking = event.block == BlockKind::kThinking;
  const auto delta = [&](auto write) {
    ConverseFrame("contentBlockDelta", out, [&](JsonWriter& writer) {
      writer.Number("contentBlockIndex", event.index).Object("delta");
      write(writer);
      writer.EndObject();
    });
  };
  switch (event.kind) {
    case Event::Kind::kOpen:
      if (call) {  // text and thinking begin with their first delta
        ConverseFrame("contentBlockStart", out, [&](JsonWriter& writer) {
          writer.Number("contentBlockIndex", event.index).Object("start").Object("toolUse");
          writer.Text("toolUseId", event.id).Text("name", event.name).EndObject().EndObject();
        });
      }
      return;
    case Event::Kind::kDelta:
      delta([&](JsonWriter& writer) {
        if (call || thinking) {
          writer.Object(call ? "toolUse" : "reasoningContent").Text(call ? "input" : "text", event.text).EndObject();
        } else {
          writer.Text("text", event.text);
        }
      });
      return;
    case Event::Kind::kClose:
      for (const Citation& citation : CitationsOf(event)) {
        delta([&](JsonWriter& writer) { WriteConverseCitation(citation, writer.Name("citation")); });
      }
      if (thinking) {
        delta([&](JsonWriter& writer) {
          writer.Object("reasoningContent");
          writer.Text("signature", WrapThinking(head.provider, event.signature, event.hidden, {})).EndObject();
        });
      }
      ConverseFrame("contentBlockStop", out,
                    [&](JsonWriter& writer) { writer.Number("contentBlockIndex", event.index); });
  }
}

void ConverseAnswerWriter::Finish(const AnswerHead&, const Answer& answer, std::string& out) {
  ConverseFrame("messageStop", out, [&](JsonWriter& writer) { writer.Text("stopReason", StopReasonOf(answer.stop)); });
  ConverseFrame("metadata", out, [&](JsonWriter& writer) { WriteConverseUsage(answer.usage, writer); });
}

void ConverseAnswerWriter::Fail(const AnswerHead&, const Answer& answer, std::string& out) {
  std::string message;
  AppendEscaped(message, answer.failure.message);
  std::string type(ConverseErrorType(answer.failure.status));
  type[0] = static_cast<char>(type[0] | 0x20);  // the members of a stream begin with a small letter
  ConverseFrame(type, out, [&](JsonWriter& writer) { writer.Text("message", message); }, true);
}

void ConverseAnswerWriter::WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                                      std::string& out) {
  JsonWriter writer(out);
  writer.Object().Object("output").Object("message").Text("role", "assistant").Array("content");
  std::string text;
  for (const Event& event : events) {
    WriteContentPart(head, event, text, writer);
  }
  writer.EndArray().EndObject().EndObject().Text("stopReason", StopReasonOf(answer.stop));
  WriteConverseUsage(answer.usage, writer);
  writer.EndObject();
}

}  // namespace aurora::dialect
