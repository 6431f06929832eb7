#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

std::string_view CohereReasonOf(Stop stop) {
  switch (stop) {
    case Stop::kStopString:
      return "STOP_SEQUENCE";
    case Stop::kLimit:
    case Stop::kContext:
    case Stop::kPaused:
      return "MAX_TOKENS";
    case Stop::kToolCalls:
      return "TOOL_CALL";
    case Stop::kFiltered:
      return "ERROR";
    case Stop::kNone:
    case Stop::kEnd:
      return "COMPLETE";
  }
  return "COMPLETE";
}

void WriteCohereUsage(const Usage& usage, JsonWriter& writer) {
  if (!usage.known) {
    return;
  }
  writer.Object("usage");
  for (const std::string_view name : {std::string_view("billed_units"), std::string_view("tokens")}) {
    writer.Object(name).Number("input_tokens", usage.input).Number("output_tokens", usage.output).EndObject();
  }
  writer.Number("cached_tokens", usage.cache_read).EndObject();
}

JsonWriter BeginCohereEvent(std::string_view type, std::string& out) {
  out.append("event: ").append(type).append("\ndata: ");
  JsonWriter writer(out);
  writer.Object().Text("type", type);
  return writer;
}

void EndCohereEvent(JsonWriter& writer) {
  writer.EndObject();
  writer.out() += "\n\n";
}

std::string_view ContentType(const Event& event) {
  return event.block == BlockKind::kThinking ? "thinking" : "text";
}

size_t NumberOf(const std::vector<uint32_t>& blocks, uint32_t index) {
  return static_cast<size_t>(std::find(blocks.begin(), blocks.end(), index) - blocks.begin());
}

void WriteCohereCitation(const Citation& citation, JsonWriter& writer) {
  const std::string address = AddressOf(citation);
  writer.Object()
      .Number("start", static_cast<int64_t>(citation.begin))
      .Number("end", static_cast<int64_t>(citation.end));
  writer.Text("text", citation.text).Text("type", "TEXT_CONTENT").Array("sources").Object().Text("type", "document");
  writer.Text("id", address).Object("document").Text("url", address).Text("title", citation.title);
  writer.Text("snippet", citation.quote).EndObject().EndObject().EndArray().EndObject();
}

void WriteCitationEvents(const Citation& citation, int64_t index, std::string& out) {
  JsonWriter start = BeginCohereEvent("citation-start", out);
  WriteCohereCitation(citation, start.Number("index", index).Object("delta").Object("message").Name("citations"));
  EndCohereEvent(start.EndObject().EndObject());
  JsonWriter end = BeginCohereEvent("citation-end", out);
  EndCohereEvent(end.Number("index", index));
}

void BeginCohereCall(const Event& event, KeptThinking& thinking, JsonWriter& writer) {
  WriteSignatures(thinking, writer.Text("id", event.id).Text("type", "function"));
  writer.Object("function").Text("name", event.name);
}

// The tool calls of a whole answer, or its other blocks.
void WriteCohereBlocks(const AnswerHead& head, std::span<const Event> events, bool calls, JsonWriter& writer) {
  const std::string_view list = calls ? "tool_calls" : "content";
  KeptThinking thinking;
  bool any = false;
  for (const Event& event : events) {
    if (calls && event.block == BlockKind::kThinking) {
      thinking.See(head.provider, event);
    }
    if ((event.block == BlockKind::kToolCall) != calls) {
      continue;
    }
    if (event.kind == Event::Kind::kOpen) {
      if (!any) {
        writer.Array(list);
      }
      any = true;
      writer.Object();
      if (calls) {
        BeginCohereCall(event, thinking, writer);
      } else {
        writer.Text("type", ContentType(event));
      }
      writer.Name(calls ? "arguments" : ContentType(event)).out() += '"';
    } else if (event.kind == Event::Kind::kDelta) {
      writer.out() += event.text;
    } else {
      writer.out() += '"';
      writer.EndObject();
      if (calls) {
        writer.EndObject();
      }
    }
  }
  if (any) {
    writer.EndArray();
  }
}

}  // namespace

void CohereAnswerWriter::Start(const AnswerHead& head, const Answer&, std::string& out) {
  JsonWriter writer = BeginCohereEvent("message-start", out);
  writer.Text("id", head.id).Object("delta").Object("message").Text("role", "assistant").Raw("content", "[]");
  writer.Text("tool_plan", "").Raw("tool_calls", "[]").Raw("citations", "[]").EndObject().EndObject();
  EndCohereEvent(writer);
}

void CohereAnswerWriter::Write(const AnswerHead& head, const Event& event, std::string& out) {
  if (event.block == BlockKind::kThinking) {
    thinking_.See(head.provider, event);
  }
  for (const Citation& citation : CitationsOf(event)) {
    WriteCitationEvents(citation, citations_++, out);
  }
  const bool call = event.block == BlockKind::kToolCall;
  std::vector<uint32_t>& blocks = call ? calls_ : contents_;
  if (event.kind == Event::Kind::kOpen) {
    blocks.push_back(event.index);
  }
  const std::string_view kind = call ? "tool-call" : "content";
  const std::string_view step = event.kind == Event::Kind::kOpen    ? "-start"
                                : event.kind == Event::Kind::kDelta ? "-delta"
                                                                    : "-end";
  JsonWriter writer = BeginCohereEvent(std::string(kind) + std::string(step), out);
  writer.Number("index", static_cast<int64_t>(NumberOf(blocks, event.index)));
  if (event.kind != Event::Kind::kClose) {
    writer.Object("delta").Object("message").Object(call ? "tool_calls" : "content");
    if (call) {
      if (event.kind == Event::Kind::kOpen) {
        BeginCohereCall(event, thinking_, writer);
      } else {
        writer.Object("function");
      }
      writer.Text("arguments", event.text).EndObject();
    } else {
      if (event.kind == Event::Kind::kOpen) {
        writer.Text("type", ContentType(event));
      }
      writer.Text(ContentType(event), event.text);
    }
    writer.EndObject().EndObject().EndObject();
  }
  EndCohereEvent(writer);
}

void CohereAnswerWriter::Finish(const AnswerHead&, const Answer& answer, std::string& out) {
  JsonWriter writer = BeginCohereEvent("message-end", out);
  writer.Object("delta").Text("finish_reason", CohereReasonOf(answer.stop));
  WriteCohereUsage(answer.usage, writer);
  writer.EndObject();
  EndCohereEvent(writer);
}

void CohereAnswerWriter::Fail(const AnswerHead&, const Answer& answer, std::string& out) {
  JsonWriter writer = BeginCohereEvent("message-end", out);
  std::string message;
  AppendEscaped(message, answer.failure.message);
  writer.Object("delta").Text("error", message).Text("finish_reason", "ERROR").EndObject();
  EndCohereEvent(writer);
}

void CohereAnswerWriter::WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                                    std::string& out) {
  JsonWriter writer(out);
  writer.Object().Text("id", head.id).Object("message").Text("role", "assistant");
  WriteCohereBlocks(head, events, false, writer);
  WriteCohereBlocks(head, events, true, writer);
  if (!answer.citations.empty()) {
    writer.Array("citations");
    for (const Citation& citation : answer.citations) {
      WriteCohereCitation(citation, writer);
    }
    writer.EndArray();
  }
  writer.EndObject().Text("finish_reason", CohereReasonOf(answer.stop));
  WriteCohereUsage(answer.usage, writer);
  writer.EndObject();
}

}  // namespace aurora::dialect
