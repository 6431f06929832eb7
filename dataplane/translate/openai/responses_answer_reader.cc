#include <utility>

#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/stop_reason.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/errors.h"
#include "dataplane/translate/openai/quirks.h"
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

void OpenCallItem(uint32_t key, Json item, AnswerSink& sink) {
  const bool custom = item["type"].text() == "custom_tool_call";
  sink.Open(key, BlockKind::kToolCall, Plain(item["call_id"].text(), sink.arena()),
            Plain(item["name"].text(), sink.arena()), custom ? AnswerSink::Form::kFreeText : AnswerSink::Form::kPlain);
}

constexpr std::string_view kParagraphBreak = R"(\n\n)";

void ReadThoughts(Json parts, AnswerSink& sink) {
  std::string_view separator;
  for (const Json part : parts) {
    sink.Run(BlockKind::kThinking, std::exchange(separator, kParagraphBreak));
    sink.Run(BlockKind::kThinking, part["text"].text());
  }
}

// The positions of annotations count from the start of their part.
void ReadOutputText(Json part, AnswerSink& sink) {
  if (!part["annotations"].empty()) {
    sink.Close(AnswerSink::kRunning);
  }
  sink.Run(BlockKind::kText, part["text"].text());
  for (const Json annotation : part["annotations"]) {
    ReadAnnotation(annotation, Span::kCharactersOfBlock, sink.answer());
  }
}

// `whole`: the text has not come in events.
void ReadMessageParts(Json parts, bool whole, AnswerSink& sink) {
  for (const Json part : parts) {
    if (!part["text"] && !part["refusal"]) {
      sink.SkipUnknown(part["type"].text());
    } else if (whole) {
      ReadOutputText(part, sink);
      sink.Run(BlockKind::kRefusal, part["refusal"].text());
    }
  }
}

// The other actions read a page that a search has found.
void ReadSearchAction(Json action, Answer& answer) {
  if (action && action["type"].text() != "search") {
    return;
  }
  const Json query = action["query"] ? action["query"] : *action["queries"].begin();
  if (SearchCall* const call = AddSearchCall(answer, query.text())) {
    AddSearchResults(action["sources"], *call);
  }
}

// Reads what is known only when an item is complete. `whole` = there were no events about it.
void EndItem(uint32_t key, Json item, bool whole, AnswerSink& sink) {
  const std::string_view type = item["type"].text();
  if (type == "function_call" || type == "custom_tool_call") {
    if (!sink.Has(key)) {
      OpenCallItem(key, item, sink);
    }
    if (sink.Empty(key)) {
      sink.Delta(key, item[type == "function_call" ? "arguments" : "input"].text());
    }
    sink.Close(key);
  } else if (type == "reasoning") {
    if (whole) {
      ReadThoughts(item["summary"].empty() ? item["content"] : item["summary"], sink);
    }
    sink.Sign(Plain(item["encrypted_content"].text(), sink.arena()));
  } else if (type == "web_search_call") {
    ReadSearchAction(item["action"], sink.answer());
  } else if (type == "image_generation_call") {
    sink.Image(MediaTypeOf(item["result"].text(), "image/png"), item["result"].text());
  } else if (type == "message") {
    ReadMessageParts(item["content"], whole, sink);
  } else {
    sink.SkipUnknown(type);
  }
}

void EndResponse(Json response, AnswerSink& sink) {
  ReadUsage(response["usage"], sink.answer().usage);
  const std::string_view status = response["status"].text();
  if (status == "failed" || response["error"]) {
    const Failure failure = ReadOpenAiError(0, response);
    sink.Fail(failure.status, failure.code, Escape(failure.message, sink.arena()));
    return;
  }
  if (status == "incomplete") {
    const bool filtered = response["incomplete_details"]["reason"].text() == "content_filter";
    sink.StopFor(filtered ? Stop::kFiltered : Stop::kLimit);
  } else {
    ReadStopReason(status, sink);
  }
  sink.End();
}

}  // namespace

void ReadResponsesAnswer(Json document, AnswerSink& sink) {
  const std::string_view type = document["type"].text();
  const auto key = static_cast<uint32_t>(document["output_index"].Int().value_or(0) & 0xffffff);
  if (type == "response.output_text.delta") {
    sink.Run(BlockKind::kText, document["delta"].text());
  } else if (type == "response.function_call_arguments.delta" || type == "response.custom_tool_call_input.delta") {
    sink.Delta(key, document["delta"].text());
  } else if (type == "response.reasoning_summary_text.delta" || type == "response.reasoning_text.delta") {
    sink.Run(BlockKind::kThinking, document["delta"].text());
  } else if (type == "response.reasoning_summary_part.added" && document["summary_index"].Int().value_or(0) > 0) {
    sink.Run(BlockKind::kThinking, kParagraphBreak);
  } else if (type == "response.output_text.annotation.added") {
    ReadAnnotation(document["annotation"], Span::kCharactersOfBlock, sink.answer());
  } else if (type == "response.content_part.added" && document["part"]["type"].text() == "output_text") {
    sink.Close(AnswerSink::kRunning);
  } else if (type == "response.refusal.delta") {
    sink.Run(BlockKind::kRefusal, document["delta"].text());
  } else if (type == "response.created") {
    sink.answer().begun = true;
  } else if (type == "response.output_item.added") {
    const std::string_view item = document["item"]["type"].text();
    if (item == "function_call" || item == "custom_tool_call") {
      OpenCallItem(key, document["item"], sink);
    }
  } else if (type == "response.output_item.done") {
    EndItem(key, document["item"], false, sink);
  } else if (type == "response.completed" || type == "response.incomplete" || type == "response.failed") {
    EndResponse(document["response"], sink);
  } else if (type == "error" || (type.empty() && document["error"])) {
    const Failure failure = ReadOpenAiError(0, document);
    sink.Fail(failure.status, failure.code, Escape(failure.message, sink.arena()));
  } else if (document["object"].text() == "response") {
    sink.answer().begun = true;
    uint32_t index = 0;
    for (const Json item : document["output"]) {
      EndItem(index++, item, true, sink);
    }
    EndResponse(document, sink);
  }
}

}  // namespace aurora::dialect
