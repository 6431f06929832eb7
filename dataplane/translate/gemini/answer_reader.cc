#include <algorithm>
#include <charconv>
#include <vector>

#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/citations.h"
#include "dataplane/translate/ir/other_content.h"
#include "dataplane/translate/ir/search.h"
#include "dataplane/translate/ir/stop_reason.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

// The segments of a whole response are joined by spaces, whereas a stream may split a word.
void ReadTranscription(Json segment, AnswerSink& sink) {
  const Answer& answer = sink.answer();
  std::string text;
  AppendTranscription(segment, answer.whole && !answer.text.empty() && answer.text.back() != ' ', text);
  sink.Run(BlockKind::kText, sink.arena().Copy(text));
}

void ReadPart(Json part, AnswerSink& sink) {
  // Google wants the steps of its search back in the next turn, so the client gets each of them as a signature.
  if (sink.answer().searches && (part["toolCall"] || part["toolResponse"])) {
    sink.Sign(Escape(part.raw(), sink.arena()));
    return;
  }
  const std::string_view signature = Plain(part["thoughtSignature"].text(), sink.arena());
  if (part["thought"].is_true()) {
    sink.Run(BlockKind::kThinking, part["text"].text());
    sink.Sign(signature);
    return;
  }
  // A signature precedes its part, unless that would cut the text of a stream in two.
  const bool continues = !sink.answer().whole && sink.IsRunning(BlockKind::kText);
  sink.Sign(continues ? "" : signature);
  sink.Run(BlockKind::kText, part["text"].text());
  sink.Sign(continues ? signature : "");
  if (const Json file = part["inlineData"]) {
    sink.Image(file["mimeType"].text(), CommonBase64(file["data"].text(), sink.arena()));
  }
  if (const Json call = part["functionCall"]) {
    sink.Call(Plain(call["id"].text(), sink.arena()), Plain(call["name"].text(), sink.arena()),
              call["args"].is_object() ? call["args"].raw() : "{}");
  }
  if (!part["text"].text().empty()) {
    return;
  }

  if (const Json segment = part["audioTranscription"]) {
    ReadTranscription(segment, sink);
  } else {
    sink.SkipUnknown(OtherContentOf(part));
  }
}

void CitePage(Json begin, Json end, Json uri, Json title, Answer& answer) {
  if (Citation* const citation = uri ? AddCitation(answer, Span::kBytes, begin, end) : nullptr) {
    citation->url = uri.text();
    citation->title = title.text();
  }
}

// Pages that the response quotes. The list has another name on Vertex AI.
void ReadRecitations(Json metadata, Answer& answer) {
  for (const Json source : metadata[metadata["citations"] ? "citations" : "citationSources"]) {
    CitePage(source["startIndex"], source["endIndex"], source["uri"], source["title"], answer);
  }
}

// Which pages say what the answer says.
void ReadGrounding(Json grounding, Answer& answer) {
  struct Page {
    Json uri;
    Json title;
  };
  for (const Json query : answer.search_calls.empty() ? grounding["webSearchQueries"] : Json()) {
    AddSearchCall(answer, query.text());
  }
  std::vector<Page> pages;
  for (const Json chunk : grounding["groundingChunks"]) {
    pages.push_back({chunk["web"]["uri"], chunk["web"]["title"]});
  }
  for (const Json support : grounding["groundingSupports"]) {
    const Json segment = support["segment"];
    const Json begin = segment["startIndex"];
    const Json end = segment["endIndex"];
    // A list of numbers is one value: "[0,2]".
    std::string_view indices = support["groundingChunkIndices"].raw();
    while (!indices.empty() && answer.citations.size() < Citation::kMax) {
      size_t index = 0;
      const auto [rest, error] = std::from_chars(indices.data(), indices.data() + indices.size(), index);
      if (error == std::errc() && index < pages.size()) {
        CitePage(begin, end, pages[index].uri, pages[index].title, answer);
      }
      const auto read = static_cast<size_t>(rest - indices.data());
      indices.remove_prefix(std::max<size_t>(read, 1));
    }
  }
}

}  // namespace

void ReadGeminiAnswer(Json document, AnswerSink& sink) {
  if (document["error"]) {
    const Failure failure = ReadGeminiError(0, document);
    sink.Fail(failure.status, failure.code, Escape(failure.message, sink.arena()));
    return;
  }
  ReadUsage(document["usageMetadata"], sink.answer().usage);
  if (document["promptFeedback"]["blockReason"]) {
    sink.answer().begun = true;
    sink.StopFor(Stop::kFiltered);
  }
  for (const Json candidate : document["candidates"]) {
    if (candidate["index"].Int().value_or(0) != 0) {
      continue;
    }
    sink.answer().begun = true;
    // Before the parts, because a signature among them closes the text.
    ReadGrounding(candidate["groundingMetadata"], sink.answer());
    ReadRecitations(candidate["citationMetadata"], sink.answer());
    for (const Json part : candidate["content"]["parts"]) {
      ReadPart(part, sink);
    }
    ReadStopReason(candidate["finishReason"].text(), sink);
  }
}

}  // namespace aurora::dialect
