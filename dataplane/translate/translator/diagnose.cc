// Reads which parameter a provider has rejected. tests/dataplane/translate/translator/correct_test.cc has the wordings.
#include <algorithm>
#include <charconv>
#include <optional>

#include "dataplane/http/payload/failure_class.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/translator/context_room.h"
#include "dataplane/translate/translator/correct.h"
#include "dataplane/translate/translator/null_fields.h"

namespace aurora::dialect {
namespace {

struct Tunable {
  enum Kind : uint8_t { kSampling, kVerbosity, kStop, kLimit, kEffort, kThinking };

  Kind kind;
  std::string_view path;
  std::string_view names;  // in errors, in lower case and separated by '|'
  // No model takes a number outside of this range, so the client has to see that error.
  double least = 0;
  double most = 0;
};

constexpr std::string_view kLimitNames =
    "max_tokens|max_completion_tokens|max_output_tokens|maxoutputtokens|maxtokens|maximum tokens|max_new_tokens";
constexpr std::string_view kEffortNames = "reasoning_effort|reasoningeffort|effort";
constexpr std::string_view kLevelNames = "thinking level|thinking_level|thinkinglevel";

constexpr Tunable kTunables[] = {
    {Tunable::kSampling, "temperature", "temperature", 0, 2},
    {Tunable::kSampling, "top_p", "top_p", 0, 1},
    {Tunable::kSampling, "top_k", "top_k", -1, 1e9},
    {Tunable::kSampling, "frequency_penalty", "frequency_penalty|frequencypenalty", -2, 2},
    {Tunable::kSampling, "presence_penalty", "presence_penalty|presencepenalty", -2, 2},
    {Tunable::kSampling, "inferenceConfig.temperature", "temperature", 0, 1},
    {Tunable::kSampling, "inferenceConfig.topP", "topp|top_p", 0, 1},
    {Tunable::kSampling, "additionalModelRequestFields.top_k", "top_k", 0, 1e9},
    {Tunable::kSampling, "generationConfig.temperature", "temperature", 0, 2},
    {Tunable::kSampling, "generationConfig.topP", "topp|top_p", 0, 1},
    {Tunable::kSampling, "generationConfig.topK", "topk|top_k", 0, 1e9},
    {Tunable::kSampling, "generationConfig.frequencyPenalty", "penalty|frequency_penalty|frequencypenalty", -2, 2},
    {Tunable::kSampling, "generationConfig.presencePenalty", "penalty|presence_penalty|presencepenalty", -2, 2},
    {Tunable::kVerbosity, "verbosity", "verbosity"},
    {Tunable::kVerbosity, "text.verbosity", "verbosity"},
    {Tunable::kStop, "stop", "stop"},
    {Tunable::kLimit, "max_tokens", kLimitNames},
    {Tunable::kLimit, "max_completion_tokens", kLimitNames},
    {Tunable::kLimit, "max_output_tokens", kLimitNames},
    {Tunable::kLimit, "inferenceConfig.maxTokens", kLimitNames},
    {Tunable::kLimit, "generationConfig.maxOutputTokens", kLimitNames},
    {Tunable::kEffort, "reasoning_effort", kEffortNames},
    {Tunable::kEffort, "reasoning.effort", kEffortNames},
    {Tunable::kEffort, "output_config.effort", kEffortNames},
    {Tunable::kEffort, "additionalModelRequestFields.reasoning.effort", kEffortNames},
    {Tunable::kEffort, "additionalModelRequestFields.output_config.effort", kEffortNames},
    {Tunable::kEffort, "generationConfig.thinkingConfig.thinkingLevel", kLevelNames},
    {Tunable::kEffort, "generationConfig.thinkingConfig.thinking_level", kLevelNames},
    {Tunable::kThinking, "thinking.type", "thinking|between_tools"},
};

// A provider uses one of these if the model lacks something, rather than if a value is malformed.
constexpr std::string_view kLackWords =
    "support|supports|supported|unsupported|deprecated|permitted|allowed|accept|accepts|accepted|available|"
    "unrecognized|unknown|unexpected|cannot|only|unset|not enabled|expected tags|one of|instead";

std::string InLowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return lower;
}

// Where the first of these stands as a whole word; npos: none does.
size_t FindAnyWord(std::string_view text, std::string_view words) {
  const auto is_in_word = [text](size_t at) {
    const char c = at < text.size() ? text[at] : ' ';
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  size_t first = std::string_view::npos;
  while (!words.empty()) {
    const std::string_view word = words.substr(0, words.find('|'));
    words.remove_prefix(std::min(word.size() + 1, words.size()));
    for (size_t at = text.find(word); at < first; at = text.find(word, at + 1)) {
      if (!is_in_word(at - 1) && !is_in_word(at + word.size())) {
        first = at;
      }
    }
  }
  return first;
}

template <class Number>
std::optional<Number> NumberAtStart(std::string_view text) {
  Number number = 0;
  return std::from_chars(text.begin(), text.end(), number).ec == std::errc() ? std::optional(number) : std::nullopt;
}

// `error` is in lower case. Most servers name the member, and some only the type of its value.
std::vector<Correction> DiagnoseNulls(const SentRequest& sent, std::string_view error) {
  if (!MayHaveNulls(sent.protocol, sent.body)) {
    return {};
  }
  const auto is_named = [error](const std::string& name) {
    return FindAnyWord(error, InLowerCase(name) + "|null|nonetype") != std::string_view::npos;
  };
  if (std::ranges::none_of(NamesOfNulls(sent.body), is_named)) {
    return {};
  }
  return {{.kind = Correction::Kind::kNulls}};
}

class Diagnosis {
 public:
  Diagnosis(const SentRequest& sent, const Capabilities& capabilities, Json document)
      : sent_(sent), can_(capabilities) {
    const Json outer = document.is_array() ? *document.begin() : document;
    const Json error = outer["error"] ? outer["error"] : outer;
    const Json message = error["message"] ? error["message"] : error;
    AppendUnescaped(message_, message.is_string() ? message.text() : message.raw());
    message_ = InLowerCase(message_);
    param_ = InLowerCase(error["param"].text());
    lacks_ = Says(kLackWords) || error["code"].text().starts_with("unsupported");
  }

  std::vector<Correction> Find() && {
    if (Says("anthropic-beta|anthropic_beta|beta flag")) {
      Betas();
    } else if (lacks_ && Says("role") && Says("system")) {
      AddIfItApplies({.kind = Correction::Kind::kSystemRole});
    } else if (lacks_ && Says("namespace") && !can_.free_text_tools) {
      AddIfItApplies({.kind = Correction::Kind::kNamespaces});
    } else if (const std::string_view path = RejectedThinkingSwitch(); !path.empty()) {
      Replace(path, "");
    } else if (!IsAboutContent()) {
      Parameters();
    }
    return found_.empty() ? DiagnoseNulls(sent_, param_ + " " + message_) : std::move(found_);
  }

 private:
  bool Says(std::string_view words) const { return FindAnyWord(message_, words) != std::string_view::npos; }
  std::string_view Value(std::string_view path) const { return llm::FindMember(sent_.body, path); }

  std::string Word(std::string_view path) const {
    constexpr size_t kWordBytesMax = 32;
    const std::string_view value = Value(path).substr(0, kWordBytesMax);
    return value.starts_with('"') ? InLowerCase(value.substr(1, value.size() - 2)) : "";
  }

  // Such an error may quote any name, such as that of a tool's argument, or is about a conflict with a restriction.
  bool IsAboutContent() const {
    const std::string_view place = param_.empty() ? message_ : param_;
    return FindAnyWord(place, "messages|tools|contents") == 0 || param_.starts_with("input") ||
           Says("schema|input_schema|properties|function|tool_choice|signature");
  }

  // The member with which Aurora turns thinking off, if the server does not know it.
  std::string_view RejectedThinkingSwitch() const {
    constexpr std::string_view kTemplate = "chat_template_kwargs";
    constexpr std::string_view kEffort = "reasoning_effort";
    if (can_.thinking_switch == Capabilities::ThinkingSwitch::kTemplate) {
      return lacks_ && Says("chat_template|chat_template_kwargs") && Value(kTemplate).contains("enable_thinking")
                 ? kTemplate
                 : "";
    }
    const bool is_off = can_.thinking_switch == Capabilities::ThinkingSwitch::kEffort && Word(kEffort) == "none";
    return is_off && Says("think|thinking|reasoning") ? kEffort : "";
  }

  void AddIfItApplies(Correction correction) {
    if (Applies(correction, sent_)) {
      found_.push_back(std::move(correction));
    }
  }

  void Replace(std::string_view path, std::string result, Correction::Kind kind = Correction::Kind::kReplace) {
    found_.push_back({kind, std::string(path), ValueInContext(sent_, path), std::move(result)});
  }

  void Betas() {
    constexpr size_t kBetaBytesMax = 100;
    for (const std::string_view beta : BetasOf(sent_)) {
      const bool is_word = beta.size() <= kBetaBytesMax && beta.find('|') == std::string_view::npos;
      if (found_.size() < kCorrectionsMax && is_word && Says(InLowerCase(beta))) {
        found_.push_back({.kind = Correction::Kind::kBeta, .rejected = std::string(beta)});
      }
    }
  }

  // Where the error names it; npos: nowhere, or the request lacks it.
  size_t PlaceOf(const Tunable& tunable) const {
    const bool names_parent = tunable.path.starts_with(param_ + ".");
    size_t at = FindAnyWord(param_.empty() || names_parent ? message_ : param_, tunable.names);

    // OpenAI names a rejected effort only in `param`, which a server in between may have dropped.
    if (tunable.kind == Tunable::kEffort && (param_.empty() || names_parent) && Says("high")) {
      at = std::min(at, message_.find("value: '" + Word(tunable.path) + "'"));
    }
    return at == std::string_view::npos || Value(tunable.path).empty() ? std::string_view::npos : at;
  }

  // The subject of an error comes first. Later names are mostly its condition or advice.
  void Parameters() {
    std::vector<std::pair<size_t, const Tunable*>> named;
    for (const Tunable& tunable : kTunables) {
      if (const size_t at = PlaceOf(tunable); at != std::string_view::npos) {
        named.emplace_back(at, &tunable);
      }
    }
    std::ranges::sort(named);

    for (const auto& [at, tunable] : named) {
      if (tunable->kind == named.front().second->kind) {
        Parameter(*tunable);
      }
    }
  }

  void Parameter(const Tunable& tunable) {
    switch (tunable.kind) {
      case Tunable::kSampling:
        Sampling(tunable);
        break;
      case Tunable::kVerbosity:
        if (lacks_ && FindAnyWord(Word(tunable.path), "low|medium|high") == 0) {
          Replace(tunable.path, "");
        }
        break;
      case Tunable::kStop:  // It is removed only where it would be for the known models of the family.
        if (lacks_ && !can_.stop) {
          Replace(tunable.path, "");
        }
        break;
      case Tunable::kLimit:
        Limit(tunable.path);
        break;
      case Tunable::kEffort:
        Level(tunable.path);
        break;
      case Tunable::kThinking:
        ThinkingType(tunable.path);
        break;
    }
  }

  void Sampling(const Tunable& tunable) {
    const std::optional<double> number = NumberAtStart<double>(Value(tunable.path));
    const bool valid = number >= tunable.least && number <= tunable.most;
    const bool other_yields = tunable.names == "temperature" && Says("both|together") && Says("top_p|topp");
    if (lacks_ && valid && !other_yields) {
      Replace(tunable.path, "");
    }
  }

  // 0: the error states none.
  int64_t StatedMaximum() const {
    for (const std::string_view before :
         {"at most ", "less than or equal to ", "<= ", " > ", "limit of ", "[1, ", "(inclusive) to ", "maximum is "}) {
      if (const size_t at = message_.find(before); at != std::string::npos) {
        std::string_view rest = std::string_view(message_).substr(at + before.size());
        rest.remove_prefix(rest.starts_with('`') ? 1 : 0);
        return NumberAtStart<uint32_t>(rest).value_or(0) - int64_t{Says("exclusive") ? 1 : 0};
      }
    }
    return 0;
  }

  void Limit(std::string_view path) {
    constexpr int64_t kMaximumMin = 1000;  // A lower number may be the start of one with separators.
    if (Says("context|budget_tokens|`inputs`|max_model_len")) {
      return;  // What is left of the context window differs with each request.
    }
    if (const int64_t most = StatedMaximum(); most > 0) {
      if (most >= kMaximumMin && NumberAtStart<int64_t>(Value(path)) > most) {
        Replace(path, std::to_string(most));
      }
      return;
    }

    const std::string_view text = param_.empty() ? message_ : param_;
    const bool is_subject = FindAnyWord(text, path) == FindAnyWord(text, kLimitNames);
    if (lacks_ && is_subject && (path == "max_tokens" || path == "max_completion_tokens")) {
      AddIfItApplies({.kind = Correction::Kind::kRename,
                      .path = std::string(path),
                      .result = path == "max_tokens" ? "max_completion_tokens" : "max_tokens"});
    }
  }

  bool TurnsThinkingOff() const { return FindAnyWord(Word("thinking.type"), "disabled|between_tools") == 0; }

  void Level(std::string_view path) {
    const std::string word = Word(path);
    const Effort asked = EffortOf(word);
    provider::EffortSet offered;
    for (auto i = static_cast<int>(Effort::kNone); i <= static_cast<int>(Effort::kMax); ++i) {
      if (const auto level = static_cast<Effort>(i); level != asked && Says(EffortWord(level))) {
        offered.Add(level);
      }
    }
    if (asked == Effort::kUnset || (!lacks_ && offered.empty())) {
      return;
    }

    Effort level = offered.Nearest(asked);
    const bool about_value = Says(word + "|thinking_level_" + word + "|value|effort level");
    if (asked > Effort::kHigh && Says("thinking") && TurnsThinkingOff()) {
      level = Effort::kHigh;
    } else if (level == Effort::kUnset && about_value) {
      level = asked > Effort::kHigh ? Effort::kHigh : Effort::kLow;  // Nearly every model has these two.
    }
    const bool removed = level == Effort::kUnset || level == asked;
    Replace(path, removed ? "" : '"' + std::string(EffortWord(level)) + '"');
  }

  void ThinkingType(std::string_view path) {
    constexpr std::string_view kEffortPath = "output_config.effort";
    const std::string type = Word(path);
    if (sent_.protocol != Protocol::kMessages || !lacks_ || Says("display|block_binding|context_management")) {
      return;
    }
    if (const std::string effort = Word(kEffortPath);
        TurnsThinkingOff() && EffortOf(effort) > Effort::kHigh && Says(effort)) {
      Replace(kEffortPath, R"("high")");
      if (type == "between_tools" || !Says("between_tools")) {
        return;
      }
    }

    const bool is_known = !can_.inherited && can_.reasoning == Capabilities::Reasoning::kAdaptive;
    const bool can_stop = can_.reasoning_levels.Has(Effort::kNone);
    std::string taken;
    if (type == "disabled") {
      taken = (is_known ? can_.between_tools : Says("between_tools")) ? "between_tools" : "";
    } else if (type == "between_tools") {
      taken = can_stop || (!is_known && Says("disabled")) ? "disabled" : "";
    } else if (type == "adaptive" && Says("adaptive")) {
      taken = "enabled";
    } else if (type == "enabled" && Says("adaptive|thinking.type")) {
      taken = "adaptive";
    } else {
      return;
    }
    Replace(path, std::move(taken), Correction::Kind::kThinking);
  }

  const SentRequest& sent_;
  const Capabilities& can_;
  std::string message_;
  std::string param_;
  bool lacks_ = false;  // see kLackWords
  std::vector<Correction> found_;
};

}  // namespace

std::vector<Correction> Diagnose(const SentRequest& sent, const Capabilities& capabilities, std::string_view error) {
  if (const int64_t room = RoomAfter(error, sent.body); room > 0) {
    return {{.kind = Correction::Kind::kRoom, .result = std::to_string(room)}};
  }

  // An error that lists each of an agent's tools is long, and some servers reject a null in plain text.
  JsonTree tree;
  if (error.size() > llm::kErrorBytesMax || !tree.Parse(error)) {
    return DiagnoseNulls(sent, InLowerCase(error.substr(0, llm::kErrorBytesMax)));
  }
  return Diagnosis(sent, capabilities, tree.root()).Find();
}

}  // namespace aurora::dialect
