#include <algorithm>
#include <charconv>
#include <vector>

#include "dataplane/translate/gemini/gemini.h"
#include "dataplane/translate/ir/stop_reason.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

void ReadPart(Json part, AnswerSink& sink) {
  const std::string_view signature = Plain(part["thoughtSignature"].text(), sink.arena());
  if (part["thought"].is_true()) {
    sink.Run(BlockKind::kThinking, part["text"].text());
    sink.Sign(signature);
    return;
  }
  sink.Sign(signature);
  sink.Run(BlockKind::kText, part["text"].text());
  if (Answer& answer = sink.answer(); answer.searches && answer.text.size() < Answer::kTextMax) {
    AppendUnescaped(answer.text, part["text"].text());
  }
  if (const Json file = part["inlineData"]) {
    sink.Image(file["mimeType"].text(), CommonBase64(file["data"].text(), sink.arena()));
  }
  if (const Json call = part["functionCall"]) {
    sink.Call(Plain(call["id"].text(), sink.arena()), Plain(call["name"].text(), sink.arena()),
              call["args"].is_object() ? call["args"].raw() : "{}");
  }
}

// Google counts the bytes of the text, everybody else its characters.
class CharacterCount {
 public:
  explicit CharacterCount(std::string_view text) : text_(text) {}
  size_t Before(int64_t byte) {
    const size_t end = std::min(static_cast<size_t>(std::max<int64_t>(byte, 0)), text_.size());
    if (end < at_) {
      at_ = count_ = 0;
    }
    for (; at_ < end; ++at_) {
      count_ += (static_cast<unsigned char>(text_[at_]) & 0xc0) == 0x80 ? 0u : 1u;
    }
    return count_;
  }

 private:
  const std::string_view text_;
  size_t at_ = 0;
  size_t count_ = 0;
};

// Which pages say what the answer says.
void ReadGrounding(Json grounding, Answer& answer) {
  struct Page {
    Json uri;
    Json title;
  };
  std::vector<Page> pages;
  for (const Json chunk : grounding["groundingChunks"]) {
    pages.push_back({chunk["web"]["uri"], chunk["web"]["title"]});
  }
  CharacterCount characters(answer.text);
  for (const Json support : grounding["groundingSupports"]) {
    const Json segment = support["segment"];
    const int64_t begin = segment["startIndex"].Int().value_or(0);
    const int64_t end = segment["endIndex"].Int().value_or(0);
    // A list of numbers is one value: "[0,2]".
    std::string_view indices = support["groundingChunkIndices"].raw();
    while (!indices.empty() && answer.citations.size() < Citation::kMax) {
      size_t index = 0;
      const auto [rest, error] = std::from_chars(indices.data(), indices.data() + indices.size(), index);
      if (error == std::errc() && index < pages.size() && pages[index].uri) {
        answer.citations.push_back({.begin = characters.Before(begin),
                                    .end = characters.Before(end),
                                    .url = std::string(pages[index].uri.text()),
                                    .title = std::string(pages[index].title.text())});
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
    for (const Json part : candidate["content"]["parts"]) {
      ReadPart(part, sink);
    }
    if (sink.answer().searches) {
      ReadGrounding(candidate["groundingMetadata"], sink.answer());
    }
    ReadStopReason(candidate["finishReason"].text(), sink);
  }
}

}  // namespace aurora::dialect
