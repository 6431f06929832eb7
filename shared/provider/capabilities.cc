#include "shared/provider/capabilities.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <type_traits>

#include "shared/provider/capability_rules.h"

namespace aurora::provider {
namespace {

constexpr std::string_view kEffortWords[] = {"", "none", "minimal", "low", "medium", "high", "xhigh", "max"};
constexpr int32_t kTokensMax = 100'000'000;

// Removes the first item from a list.
std::string_view TakeItem(std::string_view& list, char separator) {
  const std::string_view item = list.substr(0, list.find(separator));
  list.remove_prefix(std::min(item.size() + 1, list.size()));
  return item;
}

std::optional<int> IndexIn(std::string_view words, std::string_view word) {
  for (int index = 0; !words.empty(); ++index) {
    if (TakeItem(words, '|') == word) {
      return index;
    }
  }
  return std::nullopt;
}

struct Capability {
  std::string_view name;
  std::string_view allowed;  // words separated by '|', or a description
  bool (*set)(std::string_view allowed, std::string_view value, Capabilities& out);
};

template <auto Member>
constexpr Capability Choice(std::string_view name, std::string_view words = "false|true") {
  return {name, words, [](std::string_view allowed, std::string_view value, Capabilities& out) {
            const std::optional<int> index = IndexIn(allowed, value);
            if (index) {
              out.*Member = static_cast<std::remove_reference_t<decltype(out.*Member)>>(*index);
            }
            return index.has_value();
          }};
}

template <auto Member>
constexpr Capability Tokens(std::string_view name) {
  return {name, "a number from 0 to 100000000", [](std::string_view, std::string_view value, Capabilities& out) {
            int32_t number = -1;
            const char* const end = value.data() + value.size();
            const bool valid =
                std::from_chars(value.data(), end, number).ptr == end && number >= 0 && number <= kTokensMax;
            out.*Member = valid ? number : out.*Member;
            return valid;
          }};
}

bool SetLevels(std::string_view /*allowed*/, std::string_view value, Capabilities& out) {
  EffortSet levels;
  while (!value.empty()) {
    levels.Add(EffortOf(TakeItem(value, '+')));
  }
  if (levels.empty() || levels.Has(Effort::kUnset)) {
    return false;
  }
  out.reasoning_levels = levels;
  out.possible_levels = {};
  return true;
}

constexpr std::string_view kWhen = "always|without_reasoning|never";
constexpr std::string_view kInput = "unknown|true|false";

constexpr Capability kCapabilities[] = {
    Choice<&Capabilities::api>("api", "both|chat|responses|responses_for_tools|messages"),
    Choice<&Capabilities::native_api>("native_api", "none|messages|chat|chat_and_responses"),
    Tokens<&Capabilities::max_output_tokens>("max_output_tokens"),
    Choice<&Capabilities::max_completion_tokens>("max_completion_tokens"),
    Choice<&Capabilities::rejected_limit>("rejected_limit", "none|max_tokens|max_completion_tokens"),
    Choice<&Capabilities::reasoning>("reasoning", "none|effort|budget|adaptive"),
    {"reasoning_levels", "some of none+minimal+low+medium+high+xhigh+max", SetLevels},
    Choice<&Capabilities::reasons_by_default>("reasons_by_default"),
    Choice<&Capabilities::between_tools>("between_tools"),
    Choice<&Capabilities::top_effort_needs_thinking>("top_effort_needs_thinking"),
    Tokens<&Capabilities::reasoning_budget_min>("reasoning_budget_min"),
    Tokens<&Capabilities::reasoning_budget_max>("reasoning_budget_max"),
    Choice<&Capabilities::reasoning_field>("reasoning_field",
                                           "reasoning_effort|reasoning|thinking|reasoning_config|reasoningConfig"),
    Choice<&Capabilities::reasoning_history>("reasoning_history",
                                             "none|reasoning_content|required|reasoning|reasoning_details"),
    Choice<&Capabilities::thinking_switch>("thinking_switch", "none|effort|template"),
    Choice<&Capabilities::call_signatures>("call_signatures"),
    Choice<&Capabilities::call_ids>("call_ids"),
    Choice<&Capabilities::sampling>("sampling", kWhen),
    Choice<&Capabilities::temperature_with_top_p>("temperature_with_top_p"),
    Choice<&Capabilities::top_k>("top_k"),
    Choice<&Capabilities::penalties>("penalties"),
    Choice<&Capabilities::seed>("seed"),
    Choice<&Capabilities::stop>("stop"),
    Choice<&Capabilities::verbosity>("verbosity"),
    Choice<&Capabilities::user_id>("user_id"),
    Choice<&Capabilities::openai_options>("openai_options"),
    Choice<&Capabilities::forced_tool>("forced_tool", kWhen),
    Choice<&Capabilities::parallel_tool_calls>("parallel_tool_calls"),
    Choice<&Capabilities::strict_tools>("strict_tools"),
    Choice<&Capabilities::free_text_tools>("free_text_tools"),
    Choice<&Capabilities::tool_namespaces>("tool_namespaces"),
    Choice<&Capabilities::root_unions>("root_unions"),
    Choice<&Capabilities::tool_ids>("tool_ids", "any|nine_alphanumeric"),
    Choice<&Capabilities::tool_result_media>("tool_result_media", "none|images|documents|all"),
    Choice<&Capabilities::tool_result_status>("tool_result_status"),
    Choice<&Capabilities::structured_output>("structured_output", "native|tool|json_mode"),
    Choice<&Capabilities::json_mode>("json_mode"),
    Choice<&Capabilities::system_messages>("system_messages", "any|first|none"),
    Choice<&Capabilities::system_role>("system_role"),
    Choice<&Capabilities::after_tool_results>("after_tool_results", "anything|no_documents|assistant"),
    Choice<&Capabilities::alternating_roles>("alternating_roles"),
    Choice<&Capabilities::prefill>("prefill", "yes|no|prefix"),
    Choice<&Capabilities::message_names>("message_names"),
    Choice<&Capabilities::null_fields>("null_fields"),
    Choice<&Capabilities::file_urls>("file_urls"),
    Choice<&Capabilities::document_url>("document_url"),
    Choice<&Capabilities::anthropic_beta>("anthropic_beta"),
    Choice<&Capabilities::image_input>("image_input", kInput),
    Choice<&Capabilities::audio_input>("audio_input", kInput),
    Choice<&Capabilities::video_input>("video_input", kInput),
    Choice<&Capabilities::document_input>("document_input", kInput),
    Choice<&Capabilities::cache_marks>("cache_marks", "none|messages|all"),
    Choice<&Capabilities::cache_ttl>("cache_ttl"),
    Choice<&Capabilities::auto_cache>("auto_cache"),
    Choice<&Capabilities::adapt_relayed>("adapt_relayed", "false|true|aliases|on_error|limit"),
    Choice<&Capabilities::inherited>("inherited"),
    Choice<&Capabilities::web_search>("web_search", "none|tool|always"),
    Choice<&Capabilities::bills_each_query>("bills_each_query"),
    Choice<&Capabilities::embedding_format>("embedding_format", "titan|cohere|predict|predict_one|embed_content|nova"),
};

const Capability* FindCapability(std::string_view name) {
  const auto* found = std::ranges::find(kCapabilities, name, &Capability::name);
  return found == std::end(kCapabilities) ? nullptr : found;
}

bool ApplyOverride(std::string_view text, Capabilities& out) {
  const Capability* const capability = FindCapability(TakeItem(text, '='));
  return capability != nullptr && capability->set(capability->allowed, text, out);
}

bool IsDigit(char c) {
  return c >= '0' && c <= '9';
}

bool IsLetter(char c) {
  return c >= 'a' && c <= 'z';
}

// The first number below 100 and the one that follows it after a point or hyphen: 45 for "-4-5-20250929". A size such
// as "8b" is no version.
int VersionIn(std::string_view text) {
  size_t at = 0;
  const auto number = [text, &at] {
    const size_t first = at;
    int value = 0;
    for (; at < text.size() && IsDigit(text[at]); ++at) {
      value = std::min(value * 10 + (text[at] - '0'), 100);
    }
    return at == first || at - first > 2 || text.substr(at).starts_with('b') ? -1 : value;
  };
  for (; at < text.size(); ++at) {
    const int major = number();
    if (major >= 30) {
      return major;  // Azure writes "gpt-35-turbo"
    }
    if (major > 0) {
      const bool more = at + 1 < text.size() && (text[at] == '.' || text[at] == '-');
      ++at;
      return major * 10 + (more ? std::clamp(number(), 0, 9) : 0);
    }
  }
  return kUnversioned;
}

// Where one of the words begins in the name; npos: none does.
size_t FindWord(std::string_view name, std::string_view words) {
  while (!words.empty()) {
    std::string_view word = TakeItem(words, '|');
    const bool first = word.starts_with('^');
    word.remove_prefix(first ? 1 : 0);
    for (size_t at = name.find(word); at != std::string_view::npos; at = name.find(word, at + 1)) {
      if (at == 0 || (first ? name[at - 1] == '/' || name[at - 1] == ':' : !IsLetter(name[at - 1]))) {
        return at;
      }
    }
  }
  return std::string_view::npos;
}

bool Matches(const CapabilityRule& rule, std::string_view type, std::string_view name) {
  const size_t at = rule.family.empty() ? 0 : FindWord(name, rule.family);
  if (at == std::string_view::npos || (!rule.types.empty() && !IndexIn(rule.types, type))) {
    return false;
  }
  const int version = VersionIn(name.substr(at));
  return version >= rule.from && version < rule.below &&
         (rule.variant.empty() || FindWord(name.substr(at), rule.variant) != std::string_view::npos);
}

void ApplyRules(std::span<const CapabilityRule> rules, std::string_view type, std::string_view name,
                Capabilities& out) {
  for (const CapabilityRule& rule : rules) {
    for (std::string_view list = Matches(rule, type, name) ? rule.set : ""; !list.empty();) {
      ApplyOverride(TakeItem(list, ' '), out);
    }
  }
}

void ApplyCatalogLevels(std::span<const std::string> words, Capabilities& out) {
  EffortSet levels;
  for (const std::string& word : words) {
    if (const Effort effort = EffortOf(word); effort != Effort::kUnset) {
      levels.Add(effort);
    }
  }
  if (levels.empty() || out.reasoning == Capabilities::Reasoning::kBudget) {
    return;
  }
  // Adaptive thinking is turned off by another field than the effort, so the catalog does not list "none".
  if (out.reasoning == Capabilities::Reasoning::kAdaptive && out.reasoning_levels.Has(Effort::kNone)) {
    levels.Add(Effort::kNone);
  }
  out.possible_levels = out.reasoning_levels;
  out.reasoning_levels = levels;
}

// A tuned model is "ft:BASE:ORGANIZATION:SUFFIX:ID", and only its base says what it is.
std::string ComparableName(std::string_view model) {
  constexpr size_t kNameMax = 256;
  std::string name(model.substr(0, model.starts_with("ft:") ? std::min(model.find(':', 3), kNameMax) : kNameMax));
  for (char& c : name) {
    c = c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c;
  }
  return name;
}

// An operator who sets one of these knows what the model rejects.
bool DescribesRejections(std::string_view text) {
  return IndexIn(
             "adapt_relayed|forced_tool|max_output_tokens|penalties|reasoning|reasoning_levels|rejected_limit|sampling|"
             "stop|temperature_with_top_p|verbosity|between_tools|top_effort_needs_thinking|system_role",
             TakeItem(text, '='))
      .has_value();
}

}  // namespace

std::string_view EffortWord(Effort effort) {
  return kEffortWords[static_cast<size_t>(effort)];
}

Effort EffortOf(std::string_view word) {
  const auto* found = std::ranges::find(kEffortWords, word);
  return found == std::end(kEffortWords) ? Effort::kUnset : static_cast<Effort>(found - std::begin(kEffortWords));
}

Effort EffortSet::Nearest(Effort effort) const {
  if (effort == Effort::kUnset || Has(effort)) {
    return effort;
  }
  Effort found = Effort::kUnset;
  for (auto level = static_cast<int>(Effort::kMinimal); level <= static_cast<int>(Effort::kMax); ++level) {
    const auto member = static_cast<Effort>(level);
    if (Has(member) && (found == Effort::kUnset || member < effort)) {
      found = member;
    }
  }
  return found;
}

Capabilities CapabilitiesOf(Type type, std::string_view model, const CapabilitySources& sources) {
  return CapabilitiesByRules({FamilyRules(), ProviderRules()}, type, model, sources);
}

Capabilities CapabilitiesByRules(RuleSet rules, Type type, std::string_view model, const CapabilitySources& sources) {
  const TypeInfo& info = InfoOf(type);
  const std::string name = ComparableName(model);
  Capabilities out;
  ApplyRules(rules.families, info.name, name, out);
  ApplyCatalogLevels(sources.catalog_levels, out);
  ApplyRules(rules.providers, info.name, name, out);
  for (const std::span<const std::string> overrides : {sources.provider_overrides, sources.model_overrides}) {
    for (const std::string& text : overrides) {
      if (ApplyOverride(text, out) && DescribesRejections(text)) {
        out.inherited = false;
      }
    }
  }

  // A guess is no reason to change a request that the provider may accept.
  using Relayed = Capabilities::Relayed;
  if (out.inherited && (out.adapt_relayed == Relayed::kAdapted || out.adapt_relayed == Relayed::kForAliases)) {
    out.adapt_relayed = Relayed::kOnError;
  }
  return out;
}

std::string CheckOverride(std::string_view text) {
  Capabilities unused;
  if (ApplyOverride(text, unused)) {
    return "";
  }
  std::string allowed;
  if (const Capability* const capability = FindCapability(TakeItem(text, '=')); capability != nullptr) {
    for (std::string_view words = capability->allowed; !words.empty();) {
      allowed.append(allowed.empty() ? "" : ", ").append(TakeItem(words, '|'));
    }
    return "is not allowed, want " + std::string(capability->name) + "=VALUE with the value " + allowed;
  }
  for (const std::string_view name : CapabilityNames()) {
    allowed.append(allowed.empty() ? "" : ", ").append(name);
  }
  return "is not allowed, want NAME=VALUE with the name " + allowed;
}

std::vector<std::string_view> CapabilityNames() {
  std::vector<std::string_view> names;
  for (const Capability& capability : kCapabilities) {
    names.push_back(capability.name);
  }
  return names;
}

}  // namespace aurora::provider
