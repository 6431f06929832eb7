#include "dataplane/http/payload/usage_report.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <limits>
#include <utility>

#include "dataplane/base/types/reported_cost.h"
#include "dataplane/http/payload/text_find.h"

namespace aurora::llm {
namespace {

constexpr int kLevelsMax = 2;
constexpr int kDigitsMax = 15;

// Each of these functions reads one thing that begins at `at`, and returns the position after it. Null: it is
// incomplete or malformed.
const char* ReadObject(const char* at, const char* end, int level, UsageReport& report);

inline const char* Take(char c, const char* at, const char* end) {
  if (at != end && *at == c) [[likely]] {
    return at + 1;
  }
  at = SkipJsonSpace(at, end);
  return at != end && *at == c ? at + 1 : nullptr;
}

// If a field occurs under two names, the larger number counts, because gateways leave one of them at 0.
const char* ReadNumber(const char* at, const char* end, UsageField field, UsageReport& report) {
  const char* const begin = at;
  uint64_t digits = 0;
  while (at != end && static_cast<unsigned>(*at - '0') < 10) {
    digits = digits * 10 + static_cast<unsigned>(*at - '0');
    ++at;
  }
  if (at == begin || at == end || at - begin > kDigitsMax || (*at != ',' && *at != '}' && !IsJsonSpace(*at))) {
    return SkipValue(at, end);
  }
  report.any = true;
  const auto number = static_cast<int64_t>(digits);
  int64_t& count = report[field];
  count = field == UsageField::kWrittenPart ? count + number : std::max(count, number);
  return at;
}

// The numbers beside the list leave out some of the runs, for example those that compacted the conversation or asked
// another model. So the sum counts where it is larger. A run without output was declined, and is not billed.
const char* ReadIterations(const char* at, const char* end, UsageReport& report) {
  UsageReport sum;
  if (const char* const empty = Take(']', at + 1, end); empty != nullptr) {
    return empty;
  }
  do {
    UsageReport run;
    at = ReadObject(SkipJsonSpace(at + 1, end), end, 1, run);
    if (at == nullptr) {
      return nullptr;
    }
    if (run[UsageField::kOutput] > 0) {
      run[UsageField::kCacheWrite] =
          std::max(run[UsageField::kCacheWrite], run[UsageField::kWrittenPart] + run[UsageField::kWrittenHour]);
      run[UsageField::kWrittenPart] = 0;
      for (size_t i = 0; i < kUsageCounters; ++i) {
        sum.counts[i] += run.counts[i];
      }
    }
    at = SkipJsonSpace(at, end);
  } while (at != end && *at == ',');
  for (size_t i = 0; i < kUsageCounters; ++i) {
    report.counts[i] = std::max(report.counts[i], sum.counts[i]);
  }
  return Take(']', at, end);
}

// "0.0123" or "5.1e-05". Numbers that are longer or larger than any bill count as missing.
const char* ReadCost(const char* at, const char* end, double usd, int64_t& charged, UsageReport& report) {
  constexpr double kUsdMax = 1e6;
  const char* const after = SkipValue(at, end);
  if (after == nullptr) {
    return nullptr;
  }
  double value = 0;
  if (const auto parsed = std::from_chars(at, after, value);
      parsed.ec == std::errc() && value > 0 && value * usd <= kUsdMax) {
    report.any = true;
    charged = std::max<int64_t>(charged, std::llround(value * usd * 1e9));
  }
  return after;
}

bool IsZeroNumber(const char* at, const char* end) {
  double value = 0;
  return std::from_chars(at, end, value).ec == std::errc() && value == 0;
}

// The count of one element of Gemini's [{"modality":"TEXT","tokenCount":9},{"modality":"AUDIO","tokenCount":5}].
int64_t CountOfElement(std::string_view list, std::string_view label, std::string_view member = "\"tokenCount\"") {
  constexpr int64_t kCountMax = 999'999'999'999'999;
  const size_t name = list.find(label);
  const size_t begin = name == std::string_view::npos ? name : list.rfind('{', name);
  const std::string_view element = list.substr(std::min(begin, list.size()), list.find('}', name) - begin);
  const size_t count = element.find(member);
  const size_t digit =
      count == std::string_view::npos ? count : element.find_first_not_of(": \n\r\t", count + member.size());
  int64_t number = 0;
  if (digit != std::string_view::npos) {
    std::from_chars(element.data() + digit, element.data() + element.size(), number);
  }
  return number <= kCountMax ? number : 0;
}

// Interactions spell these lists in another way.
int64_t AudioTokensIn(std::string_view list) {
  return std::max(CountOfElement(list, "\"AUDIO\""), CountOfElement(list, "\"audio\"", "\"tokens\""));
}

int64_t ImageTokensIn(std::string_view list) {
  return std::max(CountOfElement(list, "\"IMAGE\""), CountOfElement(list, "\"image\"", "\"tokens\""));
}

const char* ReadGroundings(const char* at, const char* end, UsageReport& report) {
  const char* const after = SkipValue(at, end);
  if (after != nullptr) {
    report[UsageField::kWebSearches] = CountOfElement({at, after}, "\"google_search\"", "\"count\"");
  }
  return after;
}

const char* ReadModalities(const char* at, const char* end, UsageField audio, UsageField image, UsageReport& report) {
  const char* const after = SkipValue(at, end);
  if (after != nullptr) {
    const std::string_view list(at, static_cast<size_t>(after - at));
    report[audio] = std::max(report[audio], AudioTokensIn(list));
    report[image] = std::max(report[image], ImageTokensIn(list));
  }
  return after;
}

const char* ReadCachedModalities(const char* at, const char* end, UsageReport& report) {
  const char* const after = SkipValue(at, end);
  if (after != nullptr) {
    report[UsageField::kCachedAudio] = AudioTokensIn({at, after});
  }
  return after;
}

const char* ReadLifetimes(const char* at, const char* end, UsageReport& report) {
  const char* const after = SkipValue(at, end);
  if (after != nullptr) {
    const int64_t hour = CountOfElement({at, static_cast<size_t>(after - at)}, "\"1h\"", "\"inputTokens\"");
    report[UsageField::kWrittenHour] = std::max(report[UsageField::kWrittenHour], hour);
  }
  return after;
}

// Providers bill every second that has begun.
const char* ReadSeconds(const char* at, const char* end, UsageReport& report) {
  constexpr double kSecondsMax = 1e9;
  const char* const after = SkipValue(at, end);
  double seconds = 0;
  if (after != nullptr && std::from_chars(at, after, seconds).ec == std::errc() && seconds > 0 &&
      seconds < kSecondsMax) {
    report.any = true;
    report.audio_seconds = static_cast<uint32_t>(std::ceil(seconds));
  }
  return after;
}

const char* ReadTier(const char* at, const char* end, UsageReport& report) {
  const std::string_view value(at, static_cast<size_t>(end - at));
  report.tier = value.starts_with("\"fast\"")                 ? model::ServiceTier::kFast
                : value.starts_with("\"ON_DEMAND_PRIORITY\"") ? model::ServiceTier::kPriority
                : value.starts_with("\"ON_DEMAND_FLEX\"")     ? model::ServiceTier::kFlex
                                                              : report.tier;
  return SkipValue(at, end);
}

// The fields that most answers do not have.
const char* ReadOther(const char* at, const char* end, UsageField field, int level, UsageReport& report) {
  switch (field) {
    case UsageField::kOutputDetails: {
      // Input and output have the same names for their audio and images.
      const int64_t input = std::exchange(report[UsageField::kAudioInput], 0);
      const int64_t images = std::exchange(report[UsageField::kImageInput], 0);
      at = *at == '{' && level < kLevelsMax ? ReadObject(at, end, level + 1, report) : SkipValue(at, end);
      report[UsageField::kAudioOutput] =
          std::max(report[UsageField::kAudioOutput], std::exchange(report[UsageField::kAudioInput], input));
      report[UsageField::kImageOutput] =
          std::max(report[UsageField::kImageOutput], std::exchange(report[UsageField::kImageInput], images));
      return at;
    }
    case UsageField::kIterations:
      return *at == '[' && level == 0 ? ReadIterations(at, end, report) : SkipValue(at, end);
    case UsageField::kModalities:
      return ReadModalities(at, end, UsageField::kAudioInput, UsageField::kImageInput, report);
    case UsageField::kOutputModalities:
      return ReadModalities(at, end, UsageField::kAudioOutput, UsageField::kImageOutput, report);
    case UsageField::kCachedModalities:
      return ReadCachedModalities(at, end, report);
    case UsageField::kGroundings:
      return ReadGroundings(at, end, report);
    case UsageField::kLifetimes:
      return ReadLifetimes(at, end, report);
    case UsageField::kSeconds:
      return ReadSeconds(at, end, report);
    case UsageField::kTier:
      return ReadTier(at, end, report);
    case UsageField::kGeography:
      report.us_only = std::string_view(at, end).starts_with("\"us\"");
      return SkipValue(at, end);
    case UsageField::kCost:
      report.zero_cost = report.zero_cost || IsZeroNumber(at, end);
      return *at == '{' && level == 0 ? ReadObject(at, end, level + 1, report)
                                      : ReadCost(at, end, 1, report[UsageField::kCharged], report);
    case UsageField::kTicks:
      return ReadCost(at, end, 1e-10, report[UsageField::kCharged], report);
    case UsageField::kUpstreamCost:
      return ReadCost(at, end, 1, report.upstream_nano_usd, report);
    case UsageField::kOwnKey:
      report.own_key = *at == 't';
      return SkipValue(at, end);
    case UsageField::kBilled:
      report.billed = true;
      return *at == '{' && level < kLevelsMax ? ReadObject(at, end, level + 1, report) : SkipValue(at, end);
    default:
      return SkipValue(at, end);
  }
}

const char* ReadValue(const char* at, const char* end, UsageField field, int level, UsageReport& report) {
  if (at == end) {
    return nullptr;
  }
  if (field <= UsageField::kCharged) [[likely]] {
    return ReadNumber(at, end, field, report);
  }
  if (field == UsageField::kDetails && *at == '{' && level < kLevelsMax) {
    return ReadObject(at, end, level + 1, report);
  }
  return field == UsageField::kNone ? SkipValue(at, end) : ReadOther(at, end, field, level, report);
}

const char* ReadObject(const char* at, const char* end, int level, UsageReport& report) {
  if (at == end || *at != '{') {
    return nullptr;
  }
  if (const char* const first = SkipJsonSpace(at + 1, end); first != end && *first == '}') {
    return first + 1;
  }
  do {
    const char* const name = Take('"', at + 1, end);
    const char* const quote = name == nullptr ? nullptr : ReadToQuote(name, end);
    at = quote == nullptr ? nullptr : Take(':', quote + 1, end);
    if (at == nullptr) {
      return nullptr;
    }
    const UsageField field = UsageFieldOf({name, static_cast<size_t>(quote - name)});
    at = ReadValue(SkipJsonSpace(at, end), end, field, level, report);
    if (at == nullptr) {
      return nullptr;
    }
    at = SkipJsonSpace(at, end);
  } while (at != end && *at == ',');
  return at != end && *at == '}' ? at + 1 : nullptr;
}

// OpenRouter reports tokens that Google has written to its cache and read from there in the same request as both.
bool CountsOneCacheUseTwice(int64_t cached, int64_t written, int64_t input, bool total_agrees) {
  return cached == written && cached <= input && total_agrees;
}

// Grok on Azure counts a system prompt of its own among the cached tokens, but not in the input or the total.
bool CachesHiddenPrompt(int64_t cached, int64_t written, int64_t input, bool total_agrees) {
  constexpr int64_t kHiddenTokensMax = 256;
  return written == 0 && cached - input <= kHiddenTokensMax && total_agrees;
}

template <class Count>
void TakeCount(Count& count, int64_t reported) {
  count = reported > 0 ? static_cast<Count>(std::min<int64_t>(reported, std::numeric_limits<Count>::max())) : count;
}

// What most reports do not have.
void TakeRareCounts(const UsageReport& report, model::TokenCounts& tokens) {
  using Field = UsageField;
  const int64_t charged = report[Field::kCharged] + (report.own_key ? report.upstream_nano_usd : 0);
  const int64_t image_input = report[Field::kImageInput] + report[Field::kImageApart];
  if ((report[Field::kWrittenHour] | report[Field::kAudioInput] | report[Field::kAudioOutput] | image_input |
       report[Field::kImageOutput] | report[Field::kWebSearches] | report.audio_seconds |
       static_cast<int64_t>(report.tier) | int64_t{report.us_only} | int64_t{report.zero_cost} | charged) == 0)
      [[likely]] {
    return;
  }
  TakeCount(tokens.cache_creation_1h_input, report[Field::kWrittenHour]);
  if (const int64_t audio = report[Field::kAudioInput]; audio > 0) {
    TakeCount(tokens.cached_audio_input, std::min(report[Field::kCachedAudio], tokens.cached_input));
    tokens.audio_input = std::max<int64_t>(audio - tokens.cached_audio_input, 0);
  }
  TakeCount(tokens.audio_output, report[Field::kAudioOutput]);
  TakeCount(tokens.image_input, image_input);
  TakeCount(tokens.image_output, report[Field::kImageOutput]);
  TakeCount(tokens.units.web_searches, report[Field::kWebSearches]);
  TakeCount(tokens.units.audio_seconds, report.audio_seconds);
  TakeCount(tokens.charged_nano_usd, charged);
  // With the operator's own key the vendor bills the request, and a report without tokens is not the final one.
  const bool has_tokens = (report[Field::kPrompt] | report[Field::kInput] | report[Field::kOutput]) != 0;
  if (report.zero_cost && !report.own_key && has_tokens && tokens.charged_nano_usd == 0) {
    tokens.charged_nano_usd = model::kReportedAsFree;
  }
  tokens.us_only = tokens.us_only || report.us_only;
  tokens.tier = report.tier == model::ServiceTier::kStandard ? tokens.tier : report.tier;
}

}  // namespace

size_t ReadUsageReport(std::string_view text, UsageReport& report) {
  const char* const end = ReadObject(text.data(), text.data() + text.size(), 0, report);
  return end == nullptr ? 0 : static_cast<size_t>(end - text.data());
}

void TakeUsageReport(const UsageReport& report, bool& apart, model::TokenCounts& tokens) {
  using Field = UsageField;
  int64_t cached = std::max(report[Field::kCached], report[Field::kCacheRead]);
  int64_t written = std::max(
      {report[Field::kWritten], report[Field::kCacheWrite], report[Field::kWrittenPart] + report[Field::kWrittenHour]});
  const int64_t total = report[Field::kTotal];
  int64_t input = (report[Field::kPrompt] > 0 ? report[Field::kPrompt] : report[Field::kInput]) +
                  report[Field::kToolInput] + report[Field::kImageApart];
  int64_t output = report[Field::kOutput] + report[Field::kThoughts];
  if (total > 0 && total == input + report[Field::kOutput]) {
    output = report[Field::kOutput];  // some models count their thoughts in both numbers
  }

  const int64_t plain_before = tokens.input - (apart ? tokens.cached_input + tokens.cache_creation_input : 0);
  if (cached + written > 0) {
    const bool named_apart = report[Field::kPrompt] == 0 && report[Field::kCached] + report[Field::kWritten] == 0;
    const int64_t missing = total - input - output;
    const bool overlaps = report.billed || CountsOneCacheUseTwice(cached, written, input, total == 0 || missing == 0) ||
                          CachesHiddenPrompt(cached, written, input, total > 0 && missing == 0);
    apart = named_apart || (input < cached + written && !overlaps) ||
            (missing == cached + written && missing != report[Field::kReasoning]);
    if (!apart) {  // Cohere's cache also holds tokens that it does not bill
      cached = std::min(cached, input);
      written = std::min(written, input - cached);
    }
  }
  if (total > 0) {
    const int64_t all_input = input + (apart ? cached + written : 0);
    if (input == 0) {
      input = std::max<int64_t>(total - output - (all_input - input), 0);
    } else {
      output = std::max(output, total - all_input);  // what is missing is reasoning that `output` leaves out
    }
  } else if (report[Field::kReasoning] > output) {
    output += report[Field::kReasoning];  // it cannot be a part of it
  }

  TakeCount(tokens.cached_input, cached);
  TakeCount(tokens.cache_creation_input, written);
  TakeCount(tokens.reasoning, std::max(report[Field::kReasoning], report[Field::kThoughts]));
  TakeCount(tokens.output, output);
  TakeRareCounts(report, tokens);
  tokens.input = (input > 0 ? input : plain_before) + (apart ? tokens.cached_input + tokens.cache_creation_input : 0);
}

}  // namespace aurora::llm
