#include "dataplane/http/payload/unit_count.h"

#include <algorithm>
#include <charconv>

#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/form_parts.h"
#include "dataplane/http/payload/json_members.h"

namespace aurora::llm {
namespace {

using CountedWords = std::array<std::string_view, 3>;
constexpr std::string_view kQueries = R"("webSearchQueries")";
// An item of a response; the event for one, since a stream repeats its items; a grounded response of Gemini.
constexpr CountedWords kSearchWords = {R"("web_search_call")", R"("response.web_search_call.completed")", kQueries};
// Some providers write the unused one of the first two as null, so the largest count is taken.
constexpr CountedWords kImageWords = {R"("b64_json")", R"("url")", R"("bytesBase64Encoded")"};
constexpr CountedWords kPaidToolWords = {R"("image_generation_call")", R"("code_interpreter_call")",
                                         R"("file_search_call")"};
constexpr CountedWords kPaidToolOperations = {"api:responses.image_generation", "api:responses.code_interpreter",
                                              "api:responses.file_search"};

const CountedWords& WordsOf(UnitCounter::Of of) {
  if (of == UnitCounter::Of::kPaidTools) {
    return kPaidToolWords;
  }
  return of == UnitCounter::Of::kImages ? kImageWords : kSearchWords;
}

uint32_t Occurrences(std::string_view text, std::string_view word) {
  uint32_t count = 0;
  for (size_t at = scan::Find(text, word); at != std::string_view::npos; at = scan::Find(text, word, at + 1)) {
    ++count;
  }
  return count;
}

// The number may follow a colon, or stand in quotes.
uint32_t WholeNumberIn(std::string_view text, uint32_t otherwise) {
  text.remove_prefix(std::min(text.find_first_not_of(":\" \t\r\n"), text.size()));
  uint32_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number > 0 ? number : otherwise;
}

std::string_view LastBytes(std::string_view text, size_t count) {
  return text.substr(text.size() - std::min(text.size(), count));
}

// "": the value is no string.
std::string_view WithoutQuotes(std::string_view value) {
  return value.size() >= 2 && value.starts_with('"') ? value.substr(1, value.size() - 2) : std::string_view();
}

VideoSize VideoSizeNamed(std::string_view name) {
  if (name.empty() || name == "720p" || name == "720x1280" || name == "1280x720") {
    return VideoSize::kStandard;
  }
  return name == "1024x1792" || name == "1792x1024" ? VideoSize::kHigh : VideoSize::kOther;
}

// Google takes both spellings of a name.
Video ReadVeoRequest(std::string_view parameters) {
  constexpr uint32_t kVeoSeconds = 8;
  const auto number = [parameters](std::initializer_list<std::string_view> names, uint32_t otherwise) {
    constexpr uint32_t kCountMax = 3600;
    uint32_t largest = 0;
    for (const std::string_view name : names) {
      largest = std::max(largest, WholeNumberIn(FindMember(parameters, name), 0));
    }
    return std::min(largest > 0 ? largest : otherwise, kCountMax);
  };
  return {.model = "",
          .seconds = number({"durationSeconds", "duration_seconds"}, kVeoSeconds) *
                     number({"sampleCount", "sample_count", "numberOfVideos"}, 1),
          .size = VideoSizeNamed(WithoutQuotes(FindMember(parameters, "resolution")))};
}

}  // namespace

void UnitCounter::Read(std::string_view bytes) {
  const CountedWords& words = WordsOf(of_);
  const size_t before = tail_.size();
  tail_.append(bytes.substr(0, kWordMax));
  const bool is_reported = of_ == Of::kPages || of_ == Of::kSearchUnits;
  if (is_reported) {
    ReadNumber(tail_);
    ReadNumber(bytes);
  }
  for (size_t i = 0; i < kWords && !is_reported; ++i) {
    const size_t reach = words[i].size() - 1;  // so that only a word with bytes in both parts fits
    const size_t begin = before - std::min(before, reach);
    const std::string_view border = std::string_view(tail_).substr(begin, before - begin + reach);
    found_[i] += Occurrences(border, words[i]) + Occurrences(bytes, words[i]);
  }
  if (found_[2] > 0 && words[2] == kQueries) {
    ReadQueries(bytes, before);
  }
  if (bytes.size() > kWordMax) {
    tail_ = LastBytes(bytes, kWordMax);
  } else {
    tail_.erase(0, tail_.size() - std::min(tail_.size(), kWordMax));
  }
}

// A number that is cut between two parts is read whole from `tail_`, and that is the larger one.
void UnitCounter::ReadNumber(std::string_view bytes) {
  const std::string_view name = of_ == Of::kPages ? R"("pages_processed")" : R"("search_units")";
  for (size_t at = scan::Find(bytes, name); at != scan::kNone; at = scan::Find(bytes, name, at + 1)) {
    found_[0] = std::max(found_[0], WholeNumberIn(bytes.substr(at + name.size(), kWordMax - name.size()), 0));
  }
}

// `before`: how many bytes of `tail_` precede `bytes`.
void UnitCounter::ReadQueries(std::string_view bytes, size_t before) {
  size_t at = 0;
  const size_t name = tail_.find(kQueries, before - std::min(before, kQueries.size() - 1));
  if (list_ == List::kOutside && name < before) {
    list_ = List::kInside;
    at = name + kQueries.size() - before;
  }
  while ((at = scan::Find(bytes, kQueries, ReadList(bytes, at))) != std::string_view::npos) {
    list_ = List::kInside;
    at += kQueries.size();
  }
}

// Counts strings up to the end of the list, or of `bytes`, and returns that position.
size_t UnitCounter::ReadList(std::string_view bytes, size_t at) {
  for (; at < bytes.size() && list_ != List::kOutside; ++at) {
    const char c = bytes[at];
    if (list_ == List::kAfterBackslash) {
      list_ = List::kInString;
    } else if (list_ == List::kInString) {
      list_ = c == '"' ? List::kInside : c == '\\' ? List::kAfterBackslash : list_;
    } else if (c == '"') {
      list_ = List::kInString;
      most_queries_ = std::max(most_queries_, ++queries_);
    } else if (std::string_view(":[, \t\r\n").find(c) == std::string_view::npos) {
      list_ = List::kOutside;
      queries_ = 0;
    }
  }
  return at;
}

void UnitCounter::AddTo(model::UnitCounts& units) const {
  const auto raise = [](uint16_t& count, uint32_t found) {
    count = std::max(count, static_cast<uint16_t>(std::min<uint32_t>(found, UINT16_MAX)));
  };
  if (of_ == Of::kImages || of_ == Of::kPages) {
    raise(units.images, *std::max_element(found_.begin(), found_.end()));
  } else {
    const uint32_t queries = of_ == Of::kSearchQueries ? most_queries_ : std::min(most_queries_, 1U);
    raise(units.web_searches, std::max(found_[1] > 0 ? found_[1] : found_[0], queries));
  }
}

std::string_view UnitCounter::PaidTool() const {
  const auto* const found = std::ranges::find_if(found_, [](uint32_t count) { return count > 0; });
  return found == found_.end() ? std::string_view() : kPaidToolOperations[static_cast<size_t>(found - found_.begin())];
}

UnitCounter::Of SearchUnitOf(const model::Provider& provider, const model::Model* listed, std::string_view model) {
  const bool by_query =
      (provider.dialect == model::Dialect::kGemini || provider.dialect == model::Dialect::kVertex) &&
      (listed != nullptr
           ? listed->capabilities
           : provider::CapabilitiesOf(provider.type, model, {.provider_overrides = provider.capability_overrides}))
          .bills_each_query;
  return by_query ? UnitCounter::Of::kSearchQueries : UnitCounter::Of::kSearches;
}

// A stored prompt may have tools too.
bool MayAskForPaidTool(std::string_view body) {
  return scan::Contains(body, R"("image_generation")") || scan::Contains(body, R"("code_interpreter")") ||
         scan::Contains(body, R"("file_search")") || scan::Contains(body, R"("prompt")");
}

// "web_search", "web_search_preview", "google_search" and "googleSearch". A stored prompt may have tools too, and any
// letter can be written as an escape.
bool MayAskForSearch(std::string_view body) {
  constexpr std::string_view kStem = "earch";
  const auto in_name = [](char c) { return c > ' ' && c != '"' && c != '\\'; };
  for (size_t at = scan::Find(body, kStem); at != scan::kNone; at = scan::Find(body, kStem, at)) {
    const size_t stem = at;
    at = static_cast<size_t>(std::find_if_not(body.begin() + at, body.end(), in_name) - body.begin());
    // Source code in a message has such words too, but a name ends its string, or goes on with an escape.
    const bool ends = body.substr(at).starts_with('"') || body.substr(at).starts_with("\\u");
    const std::string_view name = body.substr(0, at).substr(stem - std::min<size_t>(stem, 2));
    if (ends && (scan::Contains(name, "_search") || scan::Contains(name, "Search"))) {
      return true;
    }
  }
  return scan::Contains(body, "\"prompt\"") || HasEscapedLetter(body);
}

Video ReadVideo(std::string_view body) {
  if (!FindMember(body, "instances").empty()) {
    return ReadVeoRequest(FindMember(body, "parameters"));
  }

  Video video;
  const auto take = [&video](std::string_view name, std::string_view value) {
    if (name == "model") {
      video.model = value;
    } else if (name == "seconds") {
      video.seconds = std::max(video.seconds, WholeNumberIn(value, 0));
    } else if (name == "size") {
      video.size = std::max(video.size, VideoSizeNamed(value));
    }
  };
  take("model", WithoutQuotes(FindMember(body, "model")));
  take("seconds", FindMember(body, "seconds"));
  take("size", WithoutQuotes(FindMember(body, "size")));
  ForEachFormPart(body, [&take](const FormPart& part) { take(part.name, part.content); });
  return video;
}

uint32_t SpeechCharacters(std::string_view body) {
  const std::string_view text = FindMember(body, "input");
  uint32_t count = 0;
  for (size_t i = 1; text.starts_with('"') && i + 1 < text.size(); ++i) {
    if (text[i] == '\\' && text[++i] == 'u') {
      const std::string_view code = text.substr(i + 1, 4);
      const bool low_surrogate = code.size() == 4 && (code[0] | 0x20) == 'd' && (code[1] | 0x20) >= 'c';
      count += low_surrogate ? 0 : 1;
      i += code.size();
    } else if ((text[i] & 0xc0) != 0x80) {
      ++count;
    }
  }
  return count;
}

}  // namespace aurora::llm
