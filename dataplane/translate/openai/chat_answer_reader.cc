#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/errors.h"

namespace aurora::dialect {
namespace {

Stop ChatStopOf(std::string_view reason) {
  if (reason == "length") {
    return Stop::kLimit;
  }
  if (reason == "content_filter") {
    return Stop::kFiltered;
  }
  return reason == "tool_calls" || reason == "function_call" ? Stop::kToolCalls : Stop::kEnd;
}

void ReadChatUsage(Json usage, Usage& out) {
  if (!usage.is_object()) {
    return;
  }
  const Json details = usage["prompt_tokens_details"];
  out.known = true;
  out.input = usage["prompt_tokens"].Int().value_or(0);
  out.output = usage["completion_tokens"].Int().value_or(0);
  // DeepSeek has a name of its own.
  out.cache_read = details["cached_tokens"].Int().value_or(usage["prompt_cache_hit_tokens"].Int().value_or(0));
  out.cache_write = details["cache_write_tokens"].Int().value_or(0);
  out.reasoning = usage["completion_tokens_details"]["reasoning_tokens"].Int().value_or(0);
}

void ReadCalls(Json calls, AnswerSink& sink) {
  uint32_t position = 0;
  for (const Json call : calls) {
    const auto key = static_cast<uint32_t>(call["index"].Int().value_or(position) & 0xffffff);
    ++position;
    const bool custom = static_cast<bool>(call["custom"]);
    const Json body = call[custom ? "custom" : "function"];
    const std::string_view id = Plain(call["id"].text(), sink.arena());
    // Some servers give every call the index 0, and some repeat the id in every piece.
    if (!sink.Has(key) || (!id.empty() && !sink.Calls(key, id))) {
      sink.Open(key, BlockKind::kToolCall, id, Plain(body["name"].text(), sink.arena()),
                custom ? AnswerSink::Form::kFreeText : AnswerSink::Form::kPlain);
    }
    const Json arguments = body[custom ? "input" : "arguments"];
    sink.Delta(key, arguments.is_object() ? Escape(arguments.raw(), sink.arena()) : arguments.text());
  }
}

// Some servers write an empty error or reason instead of null.
bool Given(Json value) {
  return value.is_string() ? !value.text().empty() : !value.empty();
}

// Most servers write a string. Mistral's thinking models write a list of parts.
void ReadContent(Json content, AnswerSink& sink) {
  sink.Run(BlockKind::kText, content.text());
  for (const Json part : content) {
    sink.Run(BlockKind::kText, part["text"].text());
    for (const Json thought : part["thinking"]) {
      sink.Run(BlockKind::kThinking, thought["text"].text());
    }
  }
}

}  // namespace

void ReadChatAnswer(Json document, AnswerSink& sink) {
  if (Given(document["error"])) {
    const Failure failure = ReadOpenAiError(0, document);
    sink.Fail(failure.status, failure.code, Escape(failure.message, sink.arena()));
    return;
  }
  ReadChatUsage(document["usage"], sink.answer().usage);
  for (const Json choice : document["choices"]) {
    if (choice["index"].Int().value_or(0) != 0) {
      continue;
    }
    sink.answer().begun = true;
    const bool whole = static_cast<bool>(choice["message"]);
    const Json message = choice[whole ? "message" : "delta"];
    const Json thinking = message["reasoning_content"];
    sink.Run(BlockKind::kThinking, thinking ? thinking.text() : message["reasoning"].text());
    ReadContent(message["content"], sink);
    sink.Run(BlockKind::kRefusal, message["refusal"].text());
    ReadCalls(message["tool_calls"], sink);
    if (Given(choice["finish_reason"])) {
      sink.CloseAll();
      sink.StopFor(ChatStopOf(choice["finish_reason"].text()));
    }
    if (whole) {
      sink.End();
    }
  }
}

}  // namespace aurora::dialect
