#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/chat_call.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/stop_reason.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/openai/chat.h"
#include "dataplane/translate/openai/errors.h"
#include "dataplane/translate/openai/quirks.h"

namespace aurora::dialect {
namespace {

void ReadCalls(Json calls, AnswerSink& sink) {
  uint32_t position = 0;
  for (const Json call : calls) {
    const auto [key, custom, id, name, arguments] = ReadChatCall(call, position++);
    sink.AddToCall(key, {.id = Plain(id.text(), sink.arena()),
                         .name = Plain(name, sink.arena()),
                         .arguments = arguments.is_object() ? Escape(arguments.raw(), sink.arena()) : arguments.text(),
                         .form = custom ? AnswerSink::Form::kFreeText : AnswerSink::Form::kPlain});
  }
}

// OpenRouter's signed reasoning. Each detail becomes a signature without its text, which the client returns anyway.
void ReadReasoningDetails(Json details, AnswerSink& sink) {
  for (const Json detail : details) {
    if ((!detail["signature"].text().empty() && !sink.answer().drops_signatures) || !detail["data"].text().empty()) {
      std::string json;
      JsonWriter(json).Object().Members(detail, {"type", "id", "format", "index", "signature", "data"}).EndObject();
      sink.Sign(Escape(sink.arena().Copy(json), sink.arena()));
    }
  }
}

void ReadImages(Json images, AnswerSink& sink) {
  for (const Json image : images) {
    Block file;
    ReadAddress(Plain(image["image_url"]["url"].text(), sink.arena()), file);
    sink.Image(file.media_type, file.data);
  }
}

// Some servers write an empty error or reason instead of null.
bool Given(Json value) {
  return value.is_string() ? !value.text().empty() : !value.empty();
}

bool IsListOfParts(Json content) {
  const Json first = *content.begin();
  return content.is_array() && (content.empty() || first["type"] || first["text"] || first["thinking"]);
}

// A value must not become a piece of a streamed text, which guardrails have read without it.
bool MayBeWholeValue(Json content, AnswerSink& sink) {
  return sink.answer().whole || ((content.is_object() || content.is_array()) && !sink.IsRunning(BlockKind::kText));
}

// Most servers write a string. Mistral's thinking models write a list of parts, and Cloudflare writes structured output
// as the value itself.
void ReadContent(Json content, AnswerSink& sink) {
  if (content && !content.is_string() && !IsListOfParts(content) && MayBeWholeValue(content, sink)) {
    sink.Run(BlockKind::kText, Escape(content.raw(), sink.arena()));
    return;
  }
  sink.Run(BlockKind::kText, content.text());
  for (const Json part : content) {
    sink.Run(BlockKind::kText, part["text"].text());
    for (const Json thought : part["thinking"]) {
      sink.Run(BlockKind::kThinking, thought["text"].text());
    }
    if (!part["text"] && !part["thinking"]) {
      sink.SkipUnknown(part["type"].text());
    }
  }
}

// Perplexity has both members, in a whole response and in each chunk, where `message` repeats all text so far. So
// `message` is new only in the first document.
Json NewPartOf(Json choice, bool first) {
  const Json delta = choice["delta"];
  for (const Json member : first ? choice["message"] : Json()) {
    if (member.name() != "role" && (!member.text().empty() || member.values() > 1)) {
      return choice["message"];
    }
  }
  return delta ? delta : choice["message"];
}

// Perplexity lists its sources beside the choices, in every chunk, and its text refers to them as [1], [2].
void ReadSources(Json document, Answer& answer) {
  const Json results = document["search_results"];
  for (const Json source : results.empty() ? document["citations"] : results) {
    if (Citation* const citation = AddCitation(answer, Span::kBlock)) {
      citation->url = (source.is_string() ? source : source["url"]).text();
      citation->title = source["title"].text();
      citation->quote = source["snippet"].text();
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
  ReadUsage(document["x_groq"]["usage"], sink.answer().usage);
  ReadUsage(document["usage"], sink.answer().usage);
  for (const Json choice : document["choices"]) {
    if (choice["index"].Int().value_or(0) != 0) {
      continue;
    }
    const Json message = NewPartOf(choice, !sink.answer().begun);
    sink.answer().begun = true;
    const Json thinking = message["reasoning_content"];
    sink.Run(BlockKind::kThinking, thinking ? thinking.text() : message["reasoning"].text());
    ReadReasoningDetails(message["reasoning_details"], sink);
    ReadContent(message["content"], sink);
    for (const Json annotation : message["annotations"]) {
      ReadAnnotation(annotation, Span::kCharacters, sink.answer());
    }
    if (sink.answer().citations.empty()) {
      ReadSources(document, sink.answer());
    }
    ReadImages(message["images"], sink);
    sink.SkipUnknown(message["audio"].empty() ? "" : "audio");
    sink.Run(BlockKind::kRefusal, message["refusal"].text());
    ReadCalls(message["tool_calls"], sink);
    if (const Json call = message["function_call"]; call && message["tool_calls"].empty()) {  // the older form
      sink.AddToCall(
          0, {.id = {}, .name = Plain(call["name"].text(), sink.arena()), .arguments = call["arguments"].text()});
    }
    if (Given(choice["finish_reason"])) {
      sink.CloseAll();
      ReadStopReason(choice["finish_reason"].text(), sink, choice["error"]["message"].text());
    }
  }
}

}  // namespace aurora::dialect
