#include "dataplane/translate/translator/target_defaults.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>

#include "dataplane/http/payload/json_members.h"
#include "dataplane/translate/ir/message.h"
#include "dataplane/translate/ir/models.h"

namespace aurora::exchange {
namespace {

class DefaultsWriter {
 public:
  explicit DefaultsWriter(std::string_view body) : body_(body) {}

  bool Sets(std::string_view path) const {
    const std::string_view value = llm::FindMember(body_, path);
    return !value.empty() && value != "null";
  }
  // Adds the member at `path`, unless `value` is empty or the request sets one of `instead`.
  void Add(std::string_view path, std::string value, std::initializer_list<std::string_view> instead = {}) {
    if (value.empty() || std::any_of(instead.begin(), instead.end(), [this](auto other) { return Sets(other); })) {
      return;
    }
    while (!path.empty()) {
      const size_t name = path.rfind('.') + 1;
      value = std::string("{\"").append(path.substr(name)).append("\":").append(value).append("}");
      path = path.substr(0, name == 0 ? 0 : name - 1);
    }
    object_ = object_.empty() ? value : llm::MergeDefaults(object_, value);
  }
  std::string Take() { return std::move(object_); }

 private:
  const std::string_view body_;
  std::string object_;
};

// The JSON values of the defaults; "": not set.
struct DefaultValues {
  std::string max_tokens;
  std::string effort;
  int64_t budget = 0;  // the effort in tokens
  bool off = false;    // the effort is "none"

  std::string Budget() const { return effort.empty() ? "" : std::to_string(budget); }
  // Anthropic's and Cohere's object.
  std::string Thinking(std::string_view budget_name, int64_t least) const {
    if (effort.empty() || off) {
      return off ? R"({"type":"disabled"})" : "";
    }
    return R"({"type":"enabled",")" + std::string(budget_name) + "\":" + std::to_string(std::max(budget, least)) + "}";
  }
};

// Google accepts each name in two spellings.
void AddGeminiDefaults(const DefaultValues& values, DefaultsWriter& out) {
  const std::string config = out.Sets("generation_config") ? "generation_config." : "generationConfig.";
  const std::string thinking = config + (out.Sets(config + "thinking_config") ? "thinking_config." : "thinkingConfig.");
  out.Add(config + "maxOutputTokens", values.max_tokens, {config + "max_output_tokens"});
  out.Add(thinking + "thinkingBudget", values.Budget(),
          {thinking + "thinking_budget", thinking + "thinkingLevel", thinking + "thinking_level"});
}

bool ConflictsWithThinking(const DefaultsWriter& request, std::string_view body) {
  const std::string_view choice = llm::FindMember(body, "tool_choice.type");
  const bool has_temperature = request.Sets("temperature") && llm::FindMember(body, "temperature") != "1";
  return has_temperature || request.Sets("top_p") || request.Sets("top_k") || choice == R"("any")" ||
         choice == R"("tool")";
}

// Claude's `thinking` with a budget that leaves room for the response; "": there is no such budget.
std::string ThinkingWithin(std::string_view max_tokens, dialect::Effort effort,
                           const provider::Capabilities& capabilities) {
  int64_t limit = 0;
  std::from_chars(max_tokens.begin(), max_tokens.end(), limit);
  const int64_t asked = dialect::BudgetFor({.effort = effort}, capabilities);
  const int64_t budget = asked < limit ? asked : limit / 2;
  return budget < std::max(capabilities.reasoning_budget_min, 1)
             ? ""
             : R"({"type":"enabled","budget_tokens":)" + std::to_string(budget) + "}";
}

}  // namespace

std::string ParameterDefaults(const model::TargetDefaults& defaults, const routes::RouteInfo& route,
                              const model::Provider& provider, std::string_view body) {
  if (route.action != routes::Action::kGenerate) {
    return "";
  }
  const dialect::Effort effort = dialect::EffortOf(defaults.reasoning_effort);
  const DefaultValues values{.max_tokens = defaults.max_tokens > 0 ? std::to_string(defaults.max_tokens) : "",
                             .effort = effort == dialect::Effort::kUnset ? "" : '"' + defaults.reasoning_effort + '"',
                             .budget = dialect::BudgetOf(effort),
                             .off = effort == dialect::Effort::kNone};
  DefaultsWriter out(body);
  switch (route.dialect) {
    case model::Dialect::kChat: {
      // OpenAI's reasoning models reject the older name, and many other providers know only that one.
      const bool openai = provider.type == model::ProviderType::kOpenAi || provider.type == model::ProviderType::kAzure;
      out.Add(openai ? "max_completion_tokens" : "max_tokens", values.max_tokens,
              {"max_tokens", "max_completion_tokens"});
      out.Add("reasoning_effort", values.effort, {"reasoning", "thinking"});
      break;
    }
    case model::Dialect::kResponses:
      out.Add("max_output_tokens", values.max_tokens);
      out.Add("reasoning.effort", values.effort);
      break;
    case model::Dialect::kMessages:
      out.Add("max_tokens", values.max_tokens);
      if (values.off) {
        out.Add("thinking", values.Thinking("", 0), {"thinking", "output_config.effort"});
      } else {
        out.Add("output_config.effort", effort == dialect::Effort::kMinimal ? R"("low")" : values.effort, {"thinking"});
      }
      break;
    case model::Dialect::kGemini:
    case model::Dialect::kVertex:
      AddGeminiDefaults(values, out);
      break;
    case model::Dialect::kConverse:
      out.Add("inferenceConfig.maxTokens", values.max_tokens);
      out.Add("additionalModelRequestFields.thinking", values.Thinking("budget_tokens", 1024),
              {"additionalModelRequestFields.thinking", "additionalModelRequestFields.reasoning_config"});
      break;
    case model::Dialect::kCohere:
      out.Add("max_tokens", values.max_tokens);
      out.Add("thinking", values.Thinking("token_budget", 1), {"thinking"});
      break;
  }
  return out.Take();
}

std::optional<std::string> WithThinking(const std::string& added, const provider::Capabilities& capabilities,
                                        std::string_view body) {
  DefaultsWriter out(body);
  const std::string_view quoted =
      llm::FindMember(out.Sets("output_config.effort") ? body : added, "output_config.effort");
  if (!quoted.starts_with('"') || !capabilities.controls_reasoning()) {
    return added;
  }
  if (ConflictsWithThinking(out, body)) {
    return std::nullopt;
  }
  if (capabilities.reasoning == provider::Capabilities::Reasoning::kAdaptive) {
    return llm::MergeDefaults(added, R"({"thinking":{"type":"adaptive"}})");
  }

  const std::string_view max_tokens = llm::FindMember(out.Sets("max_tokens") ? body : added, "max_tokens");
  out.Add("max_tokens", std::string(max_tokens), {"max_tokens"});
  out.Add("thinking", ThinkingWithin(max_tokens, dialect::EffortOf(quoted.substr(1, quoted.size() - 2)), capabilities));
  return out.Take();
}

}  // namespace aurora::exchange
