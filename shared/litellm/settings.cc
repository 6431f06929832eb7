// Reads the settings of LiteLLM's router: strategy, fallbacks, retries and timeouts.
#include <algorithm>
#include <cmath>

#include "shared/base/mask_secrets.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr int64_t kBreakerOpenMaxMs = 3'600'000;

// router_settings takes precedence over litellm_settings.
Node RouterSetting(const Draft& draft, std::string_view name) {
  if (!draft.router_settings[name].present()) {
    return draft.litellm_settings[name];
  }
  draft.litellm_settings[name].Skip(Severity::kInfo, "is ignored, as in LiteLLM: router_settings has it too");
  return draft.router_settings[name];
}

std::optional<int64_t> CountOf(const Node& node, int64_t max) {
  const std::optional<double> count = node.Number();
  if (!count.has_value()) {
    return std::nullopt;
  }
  if (*count > static_cast<double>(max)) {
    node.Say(Severity::kChanged, "is lowered to " + std::to_string(max) + ", the largest value here");
  }
  return static_cast<int64_t>(std::clamp(*count, 0.0, static_cast<double>(max)));
}

// The model_name that `name` is or stands for; "" = none that is imported.
std::string GroupOf(const std::string& name, const Draft& draft) {
  const auto alias = draft.router.aliases.find(name);
  return alias != draft.router.aliases.end() ? alias->second : draft.groups.contains(name) ? name : "";
}

std::vector<std::string> ReadGroupNames(const Node& names, const Draft& draft) {
  std::vector<std::string> out;
  for (const Node& node : names.Elements()) {
    const std::optional<std::string> name = node.Text();
    if (name.has_value() && !GroupOf(*name, draft).empty()) {
      out.push_back(GroupOf(*name, draft));
    } else if (name.has_value()) {
      node.Say(Severity::kChanged, "is not imported: \"" + MaskSecrets(*name) + "\" is not an imported model_name");
    }
  }
  return out;
}

// [{"gpt-4o": ["claude", "gemini"]}, {"*": ["claude"]}]
Fallbacks ReadFallbacks(const Node& list, const Draft& draft) {
  Fallbacks out;
  for (const Node& entry : list.Elements()) {
    bool first = true;
    for (const Node& member : entry.Members()) {
      if (!std::exchange(first, false) || out.contains(member.name())) {
        member.Skip(Severity::kChanged,
                    "is ignored, as in LiteLLM: only the first name of an entry and the first entry of a name count");
      } else if (member.name() != "*" && !draft.patterns.contains(member.name()) &&
                 GroupOf(member.name(), draft).empty()) {
        member.Skip(Severity::kChanged, "is not imported: it is not an imported model_name");
      } else {
        out[member.name()] = ReadGroupNames(member, draft);
      }
    }
  }
  return out;
}

void ReadGroupAliases(Draft& draft) {
  for (const Node& alias : RouterSetting(draft, "model_group_alias").Members()) {
    const std::string group = (alias.is_object() ? alias["model"] : alias).Text().value_or("");
    if (!draft.groups.contains(group) || !IsName(alias.name())) {
      alias.Skip(Severity::kChanged, "is not imported: it is not a valid name, or refers to no imported model_name");
    } else {
      draft.router.aliases[alias.name()] = group;
    }
  }
}

void ReadStrategy(const Node& node, Router& router) {
  const std::optional<std::string> strategy = node.Text();
  if (strategy == "latency-based-routing") {
    router.strategy = "latency";
  } else if (strategy == "cost-based-routing") {
    router.strategy = "cost";
  } else if (strategy.has_value() && strategy != "simple-shuffle") {
    node.Say(Severity::kChanged, "is imported as weighted; the other strategies here are latency and cost");
  }
}

}  // namespace

int64_t MillisOf(const Node& seconds, int64_t max_ms) {
  const std::optional<double> value = seconds.Number();
  if (!value.has_value()) {
    return 0;
  }
  if (*value <= 0) {
    seconds.Say(Severity::kChanged, "is not imported: it is not above 0, so the default applies");
    return 0;
  }
  if (*value * 1000 > static_cast<double>(max_ms)) {
    seconds.Say(Severity::kChanged, "is lowered to " + std::to_string(max_ms / 1000) + " s, the largest value here");
  }
  return std::llround(std::clamp(*value * 1000, 1.0, static_cast<double>(max_ms)));
}

void ReadResilience(const std::function<Node(std::string_view)>& setting, Json& resilience) {
  const Node retries = setting("num_retries").present() ? setting("num_retries") : setting("max_retries");
  if (const std::optional<int64_t> count = CountOf(retries, 10); count.has_value()) {
    resilience["max_retries"] = *count == 0 ? -1 : *count;  // A node of 0.6.0 reads 0 as the default.
  }
  if (const std::optional<int64_t> count = CountOf(setting("allowed_fails"), 9999); count.has_value()) {
    resilience["breaker_failures"] = *count + 1;
  }
  const Node cooldown = setting("cooldown_time");
  if (cooldown.Number() == 0.0 || setting("disable_cooldowns").Bool() == true) {
    resilience["breaker_failures"] = -1;
  } else if (const int64_t ms = MillisOf(cooldown, kBreakerOpenMaxMs); ms > 0) {
    resilience["breaker_open_ms"] = ms;
  }
}

void ReadRouterDefaults(Draft& draft) {
  ReadStrategy(draft.router_settings["routing_strategy"], draft.router);
  ReadResilience([&draft](std::string_view name) { return RouterSetting(draft, name); }, draft.router.resilience);
  Node timeout = draft.litellm_settings["request_timeout"];
  if (draft.router_settings["timeout"].present()) {
    timeout.Skip(Severity::kInfo, "is ignored, as in LiteLLM: router_settings has a timeout");
    timeout = draft.router_settings["timeout"];
  }
  draft.router.timeout_ms = MillisOf(timeout, kTimeoutMaxMs);
  draft.router.stream_timeout_ms = MillisOf(RouterSetting(draft, "stream_timeout"), kTimeoutMaxMs);
}

void ReadRouting(Draft& draft) {
  ReadGroupAliases(draft);
  Router& router = draft.router;
  const Node fallbacks = RouterSetting(draft, "fallbacks");
  const Node defaults = RouterSetting(draft, "default_fallbacks");
  router.fallbacks = ReadFallbacks(fallbacks, draft);
  if (defaults.present()) {
    router.fallbacks["*"] = ReadGroupNames(defaults, draft);
  }
  if (!router.fallbacks.empty()) {
    (fallbacks.present() ? fallbacks : defaults)
        .Say(Severity::kInfo,
             "apply to outages, timeouts and rate limits, but not to a 400; for long prompts and "
             "content filters the alias needs context_window_fallbacks and content_policy_fallbacks");
  }
  for (const char* name : {"context_window_fallbacks", "content_policy_fallbacks"}) {
    router.class_fallbacks[name] = ReadFallbacks(RouterSetting(draft, name), draft);
  }
}

}  // namespace aurora::litellm
