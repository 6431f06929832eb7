#include "dataplane/translate/translator/fit.h"

#include <algorithm>
#include <charconv>

#include "absl/functional/function_ref.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/json_members.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kClaudeEffort = "output_config.effort";

std::string_view FirstStep(std::string_view path) {
  return path.substr(0, path.find('.'));
}

std::string_view LastStep(std::string_view path) {
  return path.substr(path.rfind('.') + 1);
}

// It looks at the capabilities before the body, because finding a value takes a search.
class Fitter {
 public:
  // Returns a text that begins with the value at a path; "": there is none.
  using Lookup = absl::FunctionRef<std::string_view(std::string_view path)>;

  Fitter(const Capabilities& capabilities, Lookup lookup, std::string_view extra_body = {})
      : can_(capabilities), lookup_(lookup), extra_body_(extra_body) {}

  std::vector<ParameterChange> Fit(Protocol protocol) && {
    if (!can_.AdaptsRelayed(/*by_alias=*/true)) {
      return {};
    }
    if (can_.adapt_relayed == Capabilities::Relayed::kLimit) {
      if (protocol == Protocol::kChat) {
        ChatLimit();
      }
    } else if (protocol == Protocol::kChat) {
      ChatLimit();
      OpenAi("reasoning_effort", "verbosity");
    } else if (protocol == Protocol::kResponses) {
      OpenAi("reasoning.effort", "text.verbosity");
    } else if (protocol == Protocol::kMessages) {
      Limit("max_tokens");
      ClaudeThinking();
      ClaudeSampling();
    } else if (protocol == Protocol::kConverse && can_.sampling == Capabilities::When::kNever) {
      RemoveNumber("inferenceConfig.temperature", 1);
      RemoveNumber("inferenceConfig.topP");
    }
    return Take();
  }

  std::vector<ParameterChange> Take() { return std::move(changes_); }

  void MoveLimit(bool from_old_name) {
    const std::string_view rejected = from_old_name ? "max_tokens" : "max_completion_tokens";
    const std::string_view accepted = from_old_name ? "max_completion_tokens" : "max_tokens";
    const std::optional<int64_t> tokens = Number<int64_t>(rejected);
    if (!tokens) {
      Limit(accepted);
      return;
    }

    const int64_t other = Number<int64_t>(accepted).value_or(0);
    if (other > 0 && (*tokens <= 0 || other <= *tokens)) {
      Limit(accepted);
      changes_.push_back({.path = rejected, .listed = *tokens > 0});
    } else {
      changes_.push_back({.path = accepted, .listed = other > 0});  // It may be there as null.
      changes_.push_back({rejected, std::to_string(Capped(*tokens)), accepted, /*listed=*/Capped(*tokens) != *tokens});
    }
  }

  void SetThinking(std::string_view type) {
    constexpr int64_t kBudgetMin = 1024;
    std::string value;
    if (type == "enabled") {
      const Effort effort = EffortOf(Word(kClaudeEffort));
      const int64_t budget = std::min(BudgetOf(effort == Effort::kUnset ? Effort::kHigh : effort),
                                      Number<int64_t>("max_tokens").value_or(0) / 2);
      if (budget >= std::max<int64_t>(kBudgetMin, can_.reasoning_budget_min)) {
        value = R"({"type":"enabled","budget_tokens":)" + std::to_string(budget) + "}";
      }
    } else if (type == "adaptive") {
      value = Word("thinking.display") == "omitted" ? R"({"type":"adaptive","display":"omitted"})"
                                                    : R"({"type":"adaptive","display":"summarized"})";
      KeepBudgetAsEffort();
    } else if (!type.empty()) {
      value = R"({"type":")" + std::string(type) + R"("})";
    }
    changes_.push_back({"thinking", std::move(value)});
  }

 private:
  template <class Type = double>
  std::optional<Type> Number(std::string_view path) const {
    const std::string_view text = lookup_(path);
    Type number = 0;
    return std::from_chars(text.begin(), text.end(), number).ec == std::errc() ? std::optional(number) : std::nullopt;
  }

  std::string_view Word(std::string_view path) const {
    const std::string_view text = lookup_(path);
    return text.starts_with('"') ? text.substr(1, text.find('"', 1) - 1) : "";
  }

  // The model's default effort may cost much more than the budget allowed.
  void KeepBudgetAsEffort() {
    const int64_t budget = Number<int64_t>("thinking.budget_tokens").value_or(0);
    if (budget <= 0 || !Word(kClaudeEffort).empty() || !llm::FindMember(extra_body_, kClaudeEffort).empty()) {
      return;
    }
    const Effort known = EffortFor({.budget = budget}, can_);
    const bool has_levels = can_.reasoning == Capabilities::Reasoning::kAdaptive && known >= Effort::kLow;
    const Effort level = has_levels ? known : std::clamp(EffortAsked({.budget = budget}), Effort::kLow, Effort::kHigh);
    changes_.push_back(
        {.path = kClaudeEffort, .value = '"' + std::string(EffortWord(level)) + '"', .listed = false, .adds = true});
  }

  void RemoveNumber(std::string_view path, std::optional<double> accepted = std::nullopt) {
    if (const std::optional<double> number = Number(path); number && number != accepted) {
      changes_.push_back({path});
    }
  }

  // A model on the operator's own server may only have the name of a vendor's.
  bool HasMaximum() const { return can_.max_output_tokens > 0 && can_.adapt_relayed != Capabilities::Relayed::kLimit; }

  int64_t Capped(int64_t tokens) const {
    return HasMaximum() ? std::min<int64_t>(tokens, can_.max_output_tokens) : tokens;
  }

  void Limit(std::string_view path) {
    if (HasMaximum() && Number(path) > can_.max_output_tokens) {
      changes_.push_back({path, std::to_string(can_.max_output_tokens)});
    }
  }

  void ChatLimit() {
    if (can_.rejected_limit == Capabilities::LimitName::kNone) {
      Limit("max_completion_tokens");
      Limit("max_tokens");
    } else {
      MoveLimit(/*from_old_name=*/can_.rejected_limit == Capabilities::LimitName::kMaxTokens);
    }
  }

  void Level(std::string_view path, Effort asked) {
    const bool may_take = can_.controls_reasoning() && can_.possible_levels.Has(asked);
    const Effort level = may_take ? asked : EffortFor({.effort = asked}, can_);
    if (level != asked) {
      changes_.push_back({path, level == Effort::kUnset ? "" : '"' + std::string(EffortWord(level)) + '"'});
    }
  }

  void OpenAi(std::string_view effort_path, std::string_view verbosity_path) {
    const Effort effort = EffortOf(Word(effort_path));
    // Other providers ignore these two, or accept more levels than their capabilities list.
    if (can_.openai_options) {
      Level(effort_path, effort);
      if (const std::string_view word = can_.verbosity ? "" : Word(verbosity_path); word == "low" || word == "high") {
        changes_.push_back({verbosity_path});
      }
    }
    const bool turned_off = effort == Effort::kUnset && llm::FindMember(extra_body_, effort_path) == R"("none")";
    const Effort effective = EffortFor({.effort = turned_off ? Effort::kNone : effort}, can_);
    const bool may_be_off = effort == Effort::kNone && can_.possible_levels.Has(effort);
    const bool fixed = !Allows(can_.sampling, !may_be_off && Reasons({.effort = effective}, can_));
    if (fixed) {
      RemoveNumber("temperature", 1);
      RemoveNumber("top_p");
    }
    if (fixed || !can_.penalties) {
      RemoveNumber("frequency_penalty", 0);
      RemoveNumber("presence_penalty", 0);
    }
  }

  void ClaudeThinking() {
    const std::string_view type = Word("thinking.type");
    const bool off = type == "disabled" || type == "between_tools";
    const bool adaptive = can_.reasoning == Capabilities::Reasoning::kAdaptive;

    std::string_view taken = type;
    if (off && adaptive && !can_.reasoning_levels.Has(Effort::kNone)) {
      taken = "";
    } else if (off) {
      taken = can_.between_tools ? "between_tools" : "disabled";
    } else if (type == "adaptive" && !adaptive) {
      taken = can_.controls_reasoning() ? "enabled" : "";
      changes_.push_back({.path = kClaudeEffort, .listed = false});
    } else if (type == "enabled" && adaptive && can_.sampling == Capabilities::When::kNever) {
      taken = "adaptive";  // Budgets ended with the same version as sampling.
    }

    const Effort effort = adaptive ? EffortOf(Word(kClaudeEffort)) : Effort::kUnset;
    if (off && !taken.empty() && can_.top_effort_needs_thinking && effort > Effort::kHigh) {
      changes_.push_back({kClaudeEffort, R"("high")"});
    } else {
      Level(kClaudeEffort, effort);
    }
    if (taken != type) {
      SetThinking(taken);
    }
  }

  void ClaudeSampling() {
    if (can_.sampling == Capabilities::When::kNever) {
      RemoveNumber("temperature", 1);
      RemoveNumber("top_p");
      RemoveNumber("top_k");
    } else if (!can_.temperature_with_top_p && Number("top_p") && Number("temperature")) {
      RemoveNumber("top_p");
    }
  }

  const Capabilities& can_;
  const Lookup lookup_;
  const std::string_view extra_body_;
  std::vector<ParameterChange> changes_;
};

// Most names occur once or never, so a search spares the walk through the conversation. A single occurrence may lie
// elsewhere, such as in a schema, which FitParameters then finds out.
std::string_view GuessMember(std::string_view body, std::string_view abridged, std::string_view path) {
  if (path == "thinking.type") {  // Nearly every object has a type.
    return llm::FindMember(GuessMember(body, abridged, "thinking"), "type");
  }

  const std::string_view name = LastStep(path);
  std::string_view found;
  for (size_t at = scan::Find(abridged, name, 1); at != scan::kNone; at = scan::Find(abridged, name, at + 1)) {
    const std::string_view rest = abridged.substr(at + name.size());
    if (abridged[at - 1] != '"' || !rest.starts_with('"')) {
      continue;
    }
    if (!found.empty()) {
      return llm::FindMember(body, path);
    }
    found = rest.substr(std::min(rest.find_first_not_of(": \t\r\n", 1), rest.size()));
  }
  return found;
}

void WriteChange(const ParameterChange& change, JsonWriter& writer) {
  if (!change.value.empty()) {
    writer.Raw(change.name.empty() ? LastStep(change.path) : change.name, change.value);
  }
}

}  // namespace

std::vector<ParameterChange> FitParameters(Protocol protocol, const Capabilities& capabilities, Json body,
                                           std::string_view extra_body, Losses& losses) {
  const auto lookup = [body](std::string_view path) {
    return (FirstStep(path) == path ? body : body[FirstStep(path)])[LastStep(path)].raw();
  };
  std::vector<ParameterChange> changes = Fitter(capabilities, lookup, extra_body).Fit(protocol);
  for (const ParameterChange& change : changes) {
    if (change.listed) {
      losses.Drop(change.path);
    }
  }
  return changes;
}

bool MayNeedFitting(Protocol protocol, const Capabilities& capabilities, std::string_view body,
                    std::string_view abridged) {
  const auto lookup = [body, abridged](std::string_view path) { return GuessMember(body, abridged, path); };
  return !Fitter(capabilities, lookup).Fit(protocol).empty();
}

std::vector<ParameterChange> FitUnparsed(Protocol protocol, const Capabilities& capabilities, std::string_view body,
                                         std::string_view extra_body) {
  const auto lookup = [body](std::string_view path) { return llm::FindMember(body, path); };
  return Fitter(capabilities, lookup, extra_body).Fit(protocol);
}

std::vector<ParameterChange> ChangeThinking(std::string_view type, std::string_view body) {
  const auto lookup = [body](std::string_view path) { return llm::FindMember(body, path); };
  const Capabilities unknown;
  Fitter fitter(unknown, lookup);
  fitter.SetThinking(type);
  return fitter.Take();
}

std::vector<ParameterChange> RenameLimit(std::string_view rejected, std::string_view body) {
  const auto lookup = [body](std::string_view path) { return llm::FindMember(body, path); };
  const Capabilities unknown;
  Fitter fitter(unknown, lookup);
  fitter.MoveLimit(/*from_old_name=*/rejected == "max_tokens");
  return fitter.Take();
}

bool WriteFitted(Json member, std::span<const ParameterChange> changes, JsonWriter& writer) {
  const auto change =
      std::ranges::find(changes, member.name(), [](const ParameterChange& one) { return FirstStep(one.path); });
  if (change == changes.end()) {
    return false;
  }
  if (change->path == member.name()) {
    WriteChange(*change, writer);
    return true;
  }

  writer.Object(member.name());
  const auto is_inside = [member](const ParameterChange& one) { return FirstStep(one.path) == member.name(); };
  for (const Json inner : member.is_object() ? member : Json()) {
    const auto replaces = [&](const ParameterChange& one) {
      return is_inside(one) && LastStep(one.path) == inner.name();
    };
    if (std::ranges::none_of(changes, replaces)) {
      writer.Raw(inner.name(), inner.raw());
    }
  }
  for (const ParameterChange& one : changes) {
    if (is_inside(one)) {
      WriteChange(one, writer);
    }
  }
  writer.EndObject();
  return true;
}

void AddFitted(const ParameterChange& change, std::string& body) {
  std::string added;
  JsonWriter(added)
      .Object()
      .Object(FirstStep(change.path))
      .Raw(LastStep(change.path), change.value)
      .EndObject()
      .EndObject();
  body = llm::MergeDefaults(body, added);
}

}  // namespace aurora::dialect
