// Counts what providers bill but do not report in a usage object: web searches, generated images, the pages of
// OCR, the seconds of a video, and the characters of a text that is converted to speech.
// Source: the responses of OpenAI's Responses and Images APIs, and of Google's generateContent and predict.
// Thread: pure. Memory: the end of the previous part, at most kWordMax bytes.
// Always: the result does not depend on how the bytes are divided. The model's text is not taken for a member, because
// the quotes in it are escaped.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/usage_record.h"

namespace aurora::llm {

class UnitCounter {
 public:
  // The first two differ for Gemini: a grounded response is one search, or each of its queries is.
  // kSearchUnits are those that the response of a reranking reports as billed.
  enum class Of : uint8_t { kSearches, kSearchQueries, kImages, kPages, kPaidTools, kSearchUnits };
  explicit UnitCounter(Of of) : of_(of) {}

  // The next bytes of a successful response, whether it is a stream or not.
  void Read(std::string_view bytes);
  // Raises `units` to what was counted.
  void AddTo(model::UnitCounts& units) const;
  // For Of::kPaidTools: the operation of a tool that the provider has run and bills beside the tokens, or "".
  std::string_view PaidTool() const;

 private:
  static constexpr size_t kWords = 3;
  static constexpr size_t kWordMax = 40;

  enum class List : uint8_t { kOutside, kInside, kInString, kAfterBackslash };

  void ReadNumber(std::string_view bytes);
  void ReadQueries(std::string_view bytes, size_t before);
  size_t ReadList(std::string_view bytes, size_t at);

  const Of of_;
  List list_ = List::kOutside;  // of Gemini's queries
  uint32_t queries_ = 0;        // in that list
  uint32_t most_queries_ = 0;   // a stream may repeat the list
  std::array<uint32_t, kWords> found_{};
  std::string tail_;
};

// What a provider bills as one search of this model. `listed` is null if the catalog does not list it.
UnitCounter::Of SearchUnitOf(const model::Provider& provider, const model::Model* listed, std::string_view model);

// False: the request has no tool for web searches, in any protocol.
bool MayAskForSearch(std::string_view body);

// False: a request for a response has none of the tools that Of::kPaidTools counts.
bool MayAskForPaidTool(std::string_view body);

// The characters of `input` in a request to /v1/audio/speech. Requires: `body` is a JSON object.
uint32_t SpeechCharacters(std::string_view body);

// The resolution of a video, as far as it changes the price.
enum class VideoSize : uint8_t {
  kStandard,  // 720p
  kHigh,      // Sora's 1792x1024, which the model catalog prices as a model of its own
  kOther,     // The model catalog has no price for it.
};

struct Video {
  std::string model;     // "": it is not named
  uint32_t seconds = 0;  // of all its samples; 0: unknown
  VideoSize size = VideoSize::kStandard;
};

// Reads the JSON or the form of a request to /v1/videos, its response, or a request of Google's predictLongRunning.
Video ReadVideo(std::string_view body);

}  // namespace aurora::llm
