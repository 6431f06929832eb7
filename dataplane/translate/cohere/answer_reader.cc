#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/cohere/cohere.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/stop_reason.h"

namespace aurora::dialect {
namespace {

// Calls and contents are numbered apart.
constexpr uint32_t kCallKeys = 0x1000000;

void ReadCohereUsage(Json usage, Usage& out) {
  ReadUsage(usage["billed_units"] ? usage : usage["tokens"], out);
}

void OpenCall(uint32_t key, Json call, AnswerSink& sink) {
  sink.Open(key, BlockKind::kToolCall, Plain(call["id"].text(), sink.arena()),
            Plain(call["function"]["name"].text(), sink.arena()));
  sink.Delta(key, call["function"]["arguments"].text());
}

void ReadContent(uint32_t key, Json content, AnswerSink& sink) {
  const bool thinking = content["type"].text() == "thinking" || content["thinking"];
  if (!thinking && content["type"].text() != "text") {
    sink.SkipUnknown(content["type"].text());
  }
  if (!sink.Has(key)) {
    sink.Open(key, thinking ? BlockKind::kThinking : BlockKind::kText);
  }
  sink.Delta(key, content[thinking ? "thinking" : "text"].text());
}

// A source without an address, such as a tool's result, is named by its id.
void ReadCohereCitation(Json cited, Answer& answer) {
  const bool of_text = !cited["type"] || cited["type"].text() == "TEXT_CONTENT";
  const Json start = cited["start"];
  const Json end = cited["end"];
  for (const Json source : of_text ? cited["sources"] : Json()) {
    if (Citation* const citation = AddCitation(answer, Span::kCharacters, start, end)) {
      const Json document = source[source["document"] ? "document" : "tool_output"];
      citation->url =
          document["url"] ? std::string(document["url"].text()) : "document:" + std::string(source["id"].text());
      citation->title = document["title"].text();
      citation->quote = document[document["snippet"] ? "snippet" : "text"].text();
    }
  }
}

void ReadFullMessage(Json document, AnswerSink& sink) {
  const Json message = document["message"];
  sink.answer().begun = true;
  sink.Run(BlockKind::kThinking, message["tool_plan"].text());
  for (const Json citation : message["citations"]) {
    ReadCohereCitation(citation, sink.answer());
  }
  uint32_t key = 0;
  for (const Json content : message["content"]) {
    ReadContent(key, content, sink);
    sink.Close(key++);
  }
  for (const Json call : message["tool_calls"]) {
    OpenCall(kCallKeys + key, call, sink);
    sink.Close(kCallKeys + key++);
  }
  ReadCohereUsage(document["usage"], sink.answer().usage);
  ReadStopReason(document["finish_reason"].text(), sink);
}

}  // namespace

void ReadCohereAnswer(Json document, AnswerSink& sink) {
  const std::string_view type = document["type"].text();
  if (type.empty()) {
    if (document["message"].is_object()) {
      ReadFullMessage(document, sink);
    }
    return;
  }
  const auto key = static_cast<uint32_t>(document["index"].Int().value_or(0) & 0xffffff);
  const Json delta = document["delta"];
  const Json message = delta["message"];
  if (type == "content-start" || type == "content-delta") {
    ReadContent(key, message["content"], sink);
  } else if (type == "content-end") {
    sink.Close(key);
  } else if (type == "tool-plan-delta") {
    sink.Run(BlockKind::kThinking, message["tool_plan"].text());
  } else if (type == "tool-call-start") {
    OpenCall(kCallKeys + key, message["tool_calls"], sink);
  } else if (type == "tool-call-delta") {
    sink.Delta(kCallKeys + key, message["tool_calls"]["function"]["arguments"].text());
  } else if (type == "tool-call-end") {
    sink.Close(kCallKeys + key);
  } else if (type == "citation-start") {
    ReadCohereCitation(message["citations"], sink.answer());
  } else if (type == "message-start") {
    sink.answer().begun = true;
  } else if (type == "message-end") {
    ReadCohereUsage(delta["usage"], sink.answer().usage);
    ReadStopReason(delta["finish_reason"].text(), sink, delta["error"].text());
    sink.End();
  }
}

Failure ReadCohereError(int status, Json document) {
  Failure failure;
  failure.status = status == 498 && document ? 401 : status;
  AppendUnescaped(failure.message, document["message"].text());
  return failure;
}

}  // namespace aurora::dialect
