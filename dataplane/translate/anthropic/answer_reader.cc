#include <algorithm>
#include <iterator>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/anthropic/messages.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/stop_reason.h"

namespace aurora::dialect {
namespace {

struct MessagesError {
  std::string_view type;
  int status;
  std::string_view code;  // OpenAI's
};
constexpr MessagesError kMessagesErrors[] = {
    {"invalid_request_error", 400, ""},
    {"authentication_error", 401, "invalid_api_key"},
    {"billing_error", 402, "insufficient_quota"},
    {"permission_error", 403, ""},
    {"not_found_error", 404, "model_not_found"},
    {"request_too_large", 413, ""},
    {"rate_limit_error", 429, "rate_limit_exceeded"},
    {"api_error", 500, ""},
    {"timeout_error", 504, ""},
    {"overloaded_error", 529, "server_is_overloaded"},
};

// The summary with which Claude has replaced earlier turns. Other protocols have no block for it, and clients return
// text with the next request.
void AddSummary(uint32_t key, Json summary, AnswerSink& sink) {
  if (!summary.text().empty()) {
    sink.Delta(key, Join(summary.text(), R"(\n\n)", sink.arena()));
  }
}

void ReadMessagesCitation(Json source, Answer& answer) {
  Citation* const citation = AddCitation(answer, Span::kBlock);
  if (citation == nullptr) {
    return;
  }
  citation->url = source[source["url"] ? "url" : "source"].text();
  citation->title = source[source["title"] ? "title" : "document_title"].text();
  citation->quote = source["cited_text"].text();
  for (const MessagesLocation& location : kMessagesLocations) {
    if (location.type == source["type"].text()) {
      citation->document = source["document_index"].Int().value_or(0);
      citation->unit = static_cast<Citation::Unit>(&location - kMessagesLocations);
      citation->from = source[location.from].Int().value_or(0);
      citation->to = source[location.to].Int().value_or(0);
    }
  }
}

// Claude begins a block for each cited passage. Other protocols have one text with positions, and their agents take
// only the last block for the result, so the blocks around a search's citations are joined.
void AddMessagesText(uint32_t key, Json text, AnswerSink& sink) {
  sink.answer().searches ? sink.Run(BlockKind::kText, text.text()) : sink.Delta(key, text.text());
}

void CloseBlock(uint32_t key, AnswerSink& sink) {
  sink.Close(key);
  Answer& answer = sink.answer();
  if (!answer.searches) {
    return;
  }
  EndCitedPart(answer);
  const std::string input = std::exchange(answer.search_input, {});
  if (JsonTree tree; !answer.search_calls.empty() && tree.Parse(Unescape(input, sink.arena()))) {
    answer.search_calls.back().query = tree.root()["query"].text();
  }
}

void ReadSearchBlock(Json block, Answer& answer) {
  if (block["name"].text() == "web_search") {
    if (SearchCall* const call = AddSearchCall(answer, block["input"]["query"].text())) {
      call->id = block["id"].text();
    }
  } else if (const auto call = std::ranges::find(answer.search_calls, block["tool_use_id"].text(), &SearchCall::id);
             call != answer.search_calls.end()) {
    AddSearchResults(block["content"], *call);
  }
}

void OpenBlock(uint32_t key, Json block, AnswerSink& sink) {
  const std::string_view type = block["type"].text();
  if (type == "text") {
    if (!sink.answer().searches) {
      sink.Open(key, BlockKind::kText);
    }
    AddMessagesText(key, block["text"], sink);
    for (const Json citation : block["citations"]) {
      ReadMessagesCitation(citation, sink.answer());
    }
  } else if (type == "server_tool_use" || type == "web_search_tool_result") {
    sink.Close(AnswerSink::kRunning);
    ReadSearchBlock(block, sink.answer());
  } else if (type == "compaction") {
    sink.Open(key, BlockKind::kText);
    AddSummary(key, block["content"], sink);
  } else if (type == "thinking") {
    sink.Open(key, BlockKind::kThinking);
    sink.Delta(key, block["thinking"].text());
    sink.Signature(block["signature"].text());
  } else if (type == "redacted_thinking") {
    sink.Open(key, BlockKind::kThinking, {}, {}, AnswerSink::Form::kHidden);
    sink.Signature(block["data"].text());
  } else if (type == "tool_use") {
    sink.Open(key, BlockKind::kToolCall, Plain(block["id"].text(), sink.arena()),
              Plain(block["name"].text(), sink.arena()));
    if (!block["input"].empty()) {
      sink.Delta(key, Escape(block["input"].raw(), sink.arena()));
    }
  } else {
    sink.SkipUnknown(type);
  }
}

void ReadDelta(uint32_t key, Json delta, AnswerSink& sink) {
  const std::string_view type = delta["type"].text();
  if (type == "text_delta") {
    AddMessagesText(key, delta["text"], sink);
  } else if (type == "input_json_delta" && sink.answer().searches && !sink.Has(key)) {
    std::string& input = sink.answer().search_input;
    input += delta["partial_json"].text().substr(0, Answer::kTextMax - input.size());
  } else if (type == "input_json_delta") {
    sink.Delta(key, delta["partial_json"].text());
  } else if (type == "compaction_delta") {
    AddSummary(key, delta["content"], sink);
  } else if (type == "thinking_delta") {
    sink.Delta(key, delta["thinking"].text());
  } else if (type == "signature_delta") {
    sink.Signature(delta["signature"].text());
  } else if (type == "citations_delta") {
    ReadMessagesCitation(delta["citation"], sink.answer());
  }
}

void ReadStop(Json holder, AnswerSink& sink) {
  if (!holder["stop_reason"].text().empty()) {
    ReadStopReason(holder["stop_reason"].text(), sink);
    sink.answer().stop_string = holder["stop_sequence"].text();
  }
}

void ReadWholeMessage(Json message, AnswerSink& sink) {
  uint32_t key = 0;
  for (const Json block : message["content"]) {
    OpenBlock(key, block, sink);
    CloseBlock(key++, sink);
  }
  ReadUsage(message["usage"], sink.answer().usage);
  ReadStop(message, sink);
  sink.End();
}

}  // namespace

void ReadMessagesAnswer(Json document, AnswerSink& sink) {
  const std::string_view type = document["type"].text();
  const auto key = static_cast<uint32_t>(document["index"].Int().value_or(0) & 0xffffff);
  if (type == "content_block_delta") {
    ReadDelta(key, document["delta"], sink);
  } else if (type == "content_block_start") {
    OpenBlock(key, document["content_block"], sink);
  } else if (type == "content_block_stop") {
    CloseBlock(key, sink);
  } else if (type == "message_start") {
    sink.answer().begun = true;
    ReadUsage(document["message"]["usage"], sink.answer().usage);
  } else if (type == "message_delta") {
    ReadUsage(document["usage"], sink.answer().usage);
    ReadStop(document["delta"], sink);
  } else if (type == "message_stop") {
    sink.End();
  } else if (type == "message") {
    sink.answer().begun = true;
    ReadWholeMessage(document, sink);
  } else if (type == "error" || document["error"]) {
    const Failure failure = ReadMessagesError(0, document);
    sink.Fail(failure.status, failure.code, Escape(failure.message, sink.arena()));
  }
}

Failure ReadMessagesError(int status, Json document) {
  const Json error = document["error"];
  Failure failure;
  failure.status = status;
  AppendUnescaped(failure.message, error["message"].text());
  for (const MessagesError& row : kMessagesErrors) {
    if (row.type == error["type"].text()) {
      failure.status = status > 0 ? status : row.status;
      failure.code = row.code;
    }
  }
  if (failure.status == 0) {
    failure.status = 500;
  }
  return failure;
}

std::string_view MessagesErrorType(int status) {
  for (const MessagesError& row : kMessagesErrors) {
    if (row.status == status) {
      return row.type;
    }
  }
  return status == 503 ? "overloaded_error" : status < 500 ? "invalid_request_error" : "api_error";
}

}  // namespace aurora::dialect
