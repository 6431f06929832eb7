#include "dataplane/translate/translator/context_room.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <string>

#include "dataplane/http/payload/failure_class.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/http/payload/token_estimate.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kLimitPaths[] = {"max_tokens", "max_completion_tokens", "max_output_tokens",
                                            "inferenceConfig.maxTokens", "generationConfig.maxOutputTokens"};
constexpr std::string_view kBudgetPaths[] = {"thinking.budget_tokens",
                                             "additionalModelRequestFields.thinking.budget_tokens"};

// 0: the text begins with none.
int64_t CountAtStart(std::string_view text) {
  uint32_t count = 0;
  std::from_chars(text.begin(), text.end(), count);
  return count;
}

// What an error says about the size of a request. 0: it does not say.
struct Overflow {
  int64_t context = 0;
  int64_t input = 0;
  bool is_exact = false;  // Otherwise the prompt has at least that many tokens.
};

class OverflowReader {
 public:
  explicit OverflowReader(std::string_view error) : text_(error.substr(0, llm::kErrorBytesMax)) {
    for (char& c : text_) {
      c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
    }
  }

  // `limit` is that of the rejected request.
  Overflow Read(int64_t limit) const {
    // Anthropic writes "INPUT + LIMIT > CONTEXT".
    if (const int64_t input = After({"exceed context limit: "}); input > 0) {
      return {.context = After({" > ", R"( \u003e )"}), .input = input, .is_exact = true};
    }

    Overflow overflow;
    overflow.context = After({"maximum context length is ", "maximum context length of ", "context length is only ",
                              "max_total_tokens=", "max_model_len=", "+ `max_new_tokens` must be <= ",
                              R"(+ `max_new_tokens` must be \u003c= )", "(prompt and prediction) cannot exceed "});
    overflow.input = After({"your request has ", "your prompt contains ", "given: "}, " input tokens| `inputs` tokens");
    if (const int64_t total =
            After({"you requested ", "you requested about ", "a total of ", "received "}, " tokens|.");
        overflow.input == 0 && total > limit) {
      overflow.input = total - limit;
    }
    overflow.is_exact = overflow.input > 0;

    // Newer versions of vLLM stop counting as soon as the prompt is too long.
    if (!overflow.is_exact) {
      overflow.input = After({"contains at least ", "the upper bound for ", "you passed "}, " input tokens");
    }

    // Some versions of SGLang reject a request that fills the context exactly.
    if (overflow.is_exact && text_.contains("requested token count exceeds")) {
      ++overflow.input;
    }
    return overflow;
  }

 private:
  // Returns the first number that follows one of `starts`. If there are `ends`, which are separated by '|', one of
  // them must follow it.
  int64_t After(std::initializer_list<std::string_view> starts, std::string_view ends = "") const {
    for (const std::string_view start : starts) {
      const size_t at = text_.find(start);
      const std::string_view rest = at == std::string::npos ? "" : std::string_view(text_).substr(at + start.size());
      const std::string_view tail = rest.substr(std::min(rest.find_first_not_of("0123456789"), rest.size()));
      const size_t bar = ends.find('|');
      const bool has_end = tail.starts_with(ends.substr(0, bar)) ||
                           (bar != std::string_view::npos && tail.starts_with(ends.substr(bar + 1)));
      if (const int64_t count = CountAtStart(rest); count > 0 && has_end) {
        return count;
      }
    }
    return 0;
  }

  std::string text_;
};

// The error does not state the room. The estimate may be too low, so each further error halves the limit.
int64_t GuessRoom(const Overflow& overflow, int64_t limit, std::string_view body) {
  const auto estimate = static_cast<int64_t>(llm::PromptQuarters(body) / llm::kQuartersPerToken);
  const int64_t input = std::max(overflow.input, estimate + estimate / 4);
  return std::max(std::min(overflow.context - input, limit / 2), kRoomMin);
}

}  // namespace

int64_t TokenLimitOf(std::string_view body) {
  int64_t limit = 0;
  for (const std::string_view path : kLimitPaths) {
    limit = std::max(limit, CountAtStart(llm::FindMember(body, path)));
  }
  return limit;
}

int64_t RoomAfter(std::string_view error, std::string_view body) {
  const OverflowReader reader(error);
  if (reader.Read(/*limit=*/0).context == 0) {
    return 0;  // This spares most errors the search for the limit in a long body.
  }

  const int64_t limit = TokenLimitOf(body);
  const Overflow overflow = reader.Read(limit);
  const int64_t most = overflow.context - overflow.input;
  if (most < kRoomMin) {
    return 0;
  }

  // Without any count of the prompt, only a limit above the whole context is known to be a cause.
  if (overflow.input == 0 && limit < overflow.context) {
    return 0;
  }
  const int64_t room = overflow.is_exact ? most : GuessRoom(overflow, limit, body);
  return room < limit ? room : 0;
}

std::vector<ParameterChange> LowerLimit(int64_t room, std::string_view body) {
  std::vector<ParameterChange> changes;
  for (const std::string_view path : kLimitPaths) {
    if (CountAtStart(llm::FindMember(body, path)) > room) {
      changes.push_back({path, std::to_string(room)});
    }
  }
  for (const std::string_view path : kBudgetPaths) {
    if (CountAtStart(llm::FindMember(body, path)) >= room) {
      changes.push_back({path, std::to_string(room / 2)});
    }
  }
  return changes;
}

}  // namespace aurora::dialect
