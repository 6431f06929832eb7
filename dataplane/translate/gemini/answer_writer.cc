#include <algorithm>

#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/citations.h"

namespace aurora::dialect {
namespace {

std::string_view FinishOf(Stop stop) {
  switch (stop) {
    case Stop::kLimit:
    case Stop::kContext:
    case Stop::kPaused:
      return "MAX_TOKENS";
    case Stop::kFiltered:
      return "SAFETY";
    case Stop::kNone:
    case Stop::kEnd:
    case Stop::kStopString:
    case Stop::kToolCalls:
      return "STOP";
  }
  return "STOP";
}

// Google's SDKs take a content without parts for a broken answer.
constexpr std::string_view kEmptyPart = R"({"text":""})";

void BeginChunk(JsonWriter& writer) {
  writer.Object().Array("candidates").Object().Object("content").Array("parts");
}

void WriteGrounding(const std::vector<Citation>& citations, JsonWriter& writer) {
  writer.Object("groundingMetadata").Array("groundingChunks");
  for (const Citation& citation : citations) {
    writer.Object().Object(citation.document < 0 ? "web" : "retrievedContext");
    writer.Text("uri", AddressOf(citation)).Text("title", citation.title);
    if (citation.document >= 0) {
      writer.Text("text", citation.quote);
    }
    writer.EndObject().EndObject();
  }
  writer.EndArray().Array("groundingSupports");
  int64_t chunk = 0;
  for (const Citation& citation : citations) {
    writer.Object().Object("segment").Number("startIndex", static_cast<int64_t>(citation.begin_byte));
    writer.Number("endIndex", static_cast<int64_t>(citation.end_byte)).Text("text", citation.text).EndObject();
    writer.Array("groundingChunkIndices").Number(chunk++).EndArray().EndObject();
  }
  writer.EndArray().EndObject();
}

void EndChunk(const AnswerHead& head, const Answer* answer, JsonWriter& writer) {
  writer.EndArray().Text("role", "model").EndObject();
  if (answer != nullptr) {
    writer.Text("finishReason", FinishOf(answer->stop));
    if (!answer->citations.empty()) {
      WriteGrounding(answer->citations, writer);
    }
  }
  writer.Number("index", 0).EndObject().EndArray();
  if (answer != nullptr) {
    const Usage& usage = answer->usage;
    writer.Object("usageMetadata")
        .Number("promptTokenCount", usage.input)
        .Number("candidatesTokenCount", std::max<int64_t>(0, usage.output - usage.reasoning))
        .Number("totalTokenCount", usage.input + usage.output);
    if (usage.cache_read > 0) {
      writer.Number("cachedContentTokenCount", usage.cache_read);
    }
    if (usage.reasoning > 0) {
      writer.Number("thoughtsTokenCount", usage.reasoning);
    }
    writer.EndObject();
  }
  writer.Text("modelVersion", head.model).Text("responseId", head.id).EndObject();
}

void WriteThoughtSignature(KeptThinking& thinking, JsonWriter& writer) {
  if (!thinking.empty()) {
    writer.Text("thoughtSignature", thinking.Take());
  }
}

}  // namespace

void GeminiAnswerWriter::WriteCall(const Event& event, JsonWriter& writer) {
  if (event.kind == Event::Kind::kOpen) {
    calls_.push_back({event.index, std::string(event.id), std::string(event.name), {}});
    return;
  }
  const auto call =
      std::find_if(calls_.begin(), calls_.end(), [&event](const OpenCall& c) { return c.index == event.index; });
  if (call == calls_.end()) {
    return;
  }
  if (event.kind == Event::Kind::kDelta) {
    if (kept_ + event.text.size() <= kArgumentsMax) {
      kept_ += event.text.size();
      call->arguments += event.text;
    }
    return;
  }
  writer.Object().Object("functionCall").Text("id", call->id).Text("name", call->name).Name("args");
  AppendArguments(writer.out(), call->arguments);
  writer.EndObject();
  WriteThoughtSignature(thinking_, writer);
  writer.EndObject();
  kept_ -= call->arguments.size();
  calls_.erase(call);
}

void GeminiAnswerWriter::WriteParts(const AnswerHead& head, const Event& event, JsonWriter& writer) {
  if (event.block == BlockKind::kToolCall) {
    WriteCall(event, writer);
    return;
  }
  if (event.block == BlockKind::kImage) {
    if (event.kind == Event::Kind::kDelta) {
      writer.Object()
          .Object("inlineData")
          .Text("mimeType", event.name)
          .Text("data", event.text)
          .EndObject()
          .EndObject();
    }
    return;
  }
  const bool thinking = event.block == BlockKind::kThinking;
  if (thinking) {
    thinking_.See(head.provider, event);
  }
  if (event.kind != Event::Kind::kDelta) {
    return;
  }
  writer.Object().Text("text", event.text);
  if (thinking) {
    writer.Bool("thought", true);
  } else {
    WriteThoughtSignature(thinking_, writer);
  }
  writer.EndObject();
}

void GeminiAnswerWriter::Write(const AnswerHead& head, const Event& event, std::string& out) {
  const size_t before = out.size();
  out += "data: ";
  JsonWriter writer(out);
  BeginChunk(writer);
  const size_t empty = out.size();
  WriteParts(head, event, writer);
  if (out.size() == empty) {
    out.resize(before);  // the event completes no part
    return;
  }
  EndChunk(head, nullptr, writer);
  out += "\n\n";
}

void GeminiAnswerWriter::Finish(const AnswerHead& head, const Answer& answer, std::string& out) {
  out += "data: ";
  JsonWriter writer(out);
  BeginChunk(writer);
  writer.Raw(kEmptyPart);
  EndChunk(head, &answer, writer);
  out += "\n\n";
}

void GeminiAnswerWriter::Fail(const AnswerHead&, const Answer& answer, std::string& out) {
  out += "data: ";
  WriteGeminiError(answer.failure, out);
  out += "\n\n";
}

void GeminiAnswerWriter::WriteWhole(const AnswerHead& head, const Answer& answer, std::span<const Event> events,
                                    std::string& out) {
  JsonWriter writer(out);
  BeginChunk(writer);
  GeminiAnswerWriter parts;
  for (const Event& event : events) {
    parts.WriteParts(head, event, writer);
  }
  if (out.back() == '[') {
    writer.Raw(kEmptyPart);
  }
  EndChunk(head, &answer, writer);
}

}  // namespace aurora::dialect
