#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/bedrock/converse.h"
#include "dataplane/translate/bedrock/formats.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/other_content.h"
#include "dataplane/translate/ir/stop_reason.h"

namespace aurora::dialect {
namespace {

struct BedrockException {
  std::string_view name;  // in lower case, without "Exception"
  int status;
  std::string_view code;  // OpenAI's
};
constexpr BedrockException kBedrockExceptions[] = {
    {"validation", 400, ""},
    {"accessdenied", 403, ""},
    {"unrecognizedclient", 401, "invalid_api_key"},
    {"invalidsignature", 401, "invalid_api_key"},
    {"incompletesignature", 401, "invalid_api_key"},
    {"expiredtoken", 401, "invalid_api_key"},
    {"missingauthentication", 401, "invalid_api_key"},
    {"resourcenotfound", 404, "model_not_found"},
    {"throttling", 429, "rate_limit_exceeded"},
    {"modelnotready", 429, "rate_limit_exceeded"},
    {"servicequotaexceeded", 429, "insufficient_quota"},
    {"serviceunavailable", 503, "server_is_overloaded"},
    {"modeltimeout", 504, ""},
    {"modelerror", 502, ""},
    {"modelstreamerror", 502, ""},
    {"internalserver", 500, ""},
};

const BedrockException* ExceptionOf(std::string_view type) {
  std::string name(type.substr(type.rfind('#') + 1));  // "com.amazon#ValidationException"
  for (char& c : name) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  for (const BedrockException& row : kBedrockExceptions) {
    if (!name.empty() && std::string_view(name).starts_with(row.name)) {
      return &row;
    }
  }
  return nullptr;
}

void OpenToolUse(uint32_t key, Json call, AnswerSink& sink) {
  if (call["type"].text() == "server_tool_use") {
    return;  // Bedrock has run it
  }
  sink.Open(key, BlockKind::kToolCall, Plain(call["toolUseId"].text(), sink.arena()),
            Plain(call["name"].text(), sink.arena()));
}

void ReadReasoning(uint32_t key, Json reasoning, AnswerSink& sink) {
  const Json hidden = reasoning["redactedContent"];
  if (!sink.Has(key)) {
    sink.Open(key, BlockKind::kThinking, {}, {}, hidden ? AnswerSink::Form::kHidden : AnswerSink::Form::kPlain);
  }
  sink.Delta(key, reasoning["text"].text());
  sink.Signature(hidden ? hidden.text() : reasoning["signature"].text());
}

void ReadConverseCitation(Json source, Answer& answer) {
  Citation* const citation = AddCitation(answer, Span::kBlock);
  if (citation == nullptr) {
    return;
  }
  const Json url = source["location"]["web"]["url"];
  citation->url = (url ? url : source["source"]).text();
  citation->title = source["title"].text();
  for (const Json part : source["sourceContent"]) {
    citation->quote += part["text"].text();
  }
  for (const std::string_view& name : kConverseLocations) {
    if (const Json location = source["location"][name]) {
      citation->document = location["documentIndex"].Int().value_or(0);
      citation->unit = static_cast<Citation::Unit>(&name - kConverseLocations);
      citation->from = location["start"].Int().value_or(0);
      citation->to = location["end"].Int().value_or(0);
    }
  }
}

// Text and thinking have no event that opens them.
void ReadConverseDelta(uint32_t key, Json delta, AnswerSink& sink) {
  if (const Json text = delta["text"]) {
    if (!sink.Has(key)) {
      sink.Open(key, BlockKind::kText);
    }
    sink.Delta(key, text.text());
  } else if (const Json cited = delta["citationsContent"]) {
    sink.Open(key, BlockKind::kText);
    for (const Json part : cited["content"]) {
      sink.Delta(key, part["text"].text());
    }
    for (const Json source : cited["citations"]) {
      ReadConverseCitation(source, sink.answer());
    }
  } else if (const Json source = delta["citation"]) {
    if (!sink.Has(key)) {
      sink.Open(key, BlockKind::kText);
    }
    ReadConverseCitation(source, sink.answer());
  } else if (const Json call = delta["toolUse"]) {
    sink.Delta(key, call["input"].text());
  } else if (const Json reasoning = delta["reasoningContent"]) {
    ReadReasoning(key, reasoning, sink);
  } else {
    sink.SkipUnknown(OtherContentOf(delta));
  }
}

}  // namespace

void ReadConverseAnswer(Json document, AnswerSink& sink) {
  const Json message = document["output"]["message"];
  if (!message) {
    return;
  }
  sink.answer().begun = true;
  uint32_t key = 0;
  for (const Json block : message["content"]) {
    if (const Json call = block["toolUse"]) {
      OpenToolUse(key, call, sink);
      sink.Delta(key, Escape(call["input"].is_object() ? call["input"].raw() : "{}", sink.arena()));
    } else if (const Json reasoning = block["reasoningContent"]) {
      const Json text = reasoning["reasoningText"];
      ReadReasoning(key, text ? text : reasoning, sink);
    } else {
      ReadConverseDelta(key, block, sink);
    }
    sink.Close(key++);
  }
  ReadUsage(document["usage"], sink.answer().usage);
  ReadStopReason(document["stopReason"].text(), sink);
}

void ReadConverseEvent(const llm::Frame& frame, Json payload, AnswerSink& sink) {
  const auto key = static_cast<uint32_t>(payload["contentBlockIndex"].Int().value_or(0) & 0xffffff);
  if (frame.exception) {
    const BedrockException* row = ExceptionOf(frame.type);
    sink.Fail(row != nullptr ? row->status : 500, row != nullptr ? row->code : "", payload["message"].text());
  } else if (frame.type == "contentBlockDelta") {
    ReadConverseDelta(key, payload["delta"], sink);
  } else if (frame.type == "contentBlockStart") {
    if (const Json call = payload["start"]["toolUse"]) {
      OpenToolUse(key, call, sink);
    }
  } else if (frame.type == "contentBlockStop") {
    sink.Close(key);
  } else if (frame.type == "messageStart") {
    sink.answer().begun = true;
  } else if (frame.type == "messageStop") {
    ReadStopReason(payload["stopReason"].text(), sink);
  } else if (frame.type == "metadata") {
    // The usage comes after the reason to stop, and nothing comes after the usage.
    ReadUsage(payload["usage"], sink.answer().usage);
    if (sink.answer().stop != Stop::kNone) {
      sink.End();
    }
  }
}

Failure ReadConverseError(int status, std::string_view kind, Json document) {
  Failure failure;
  failure.status = status;
  const Json message = document["message"];
  AppendUnescaped(failure.message, message ? message.text() : document["Message"].text());
  if (const BedrockException* row = ExceptionOf(kind.empty() ? document["__type"].text() : kind)) {
    failure.status = row->status;
    failure.code = row->code;
  }
  return failure;
}

}  // namespace aurora::dialect
