#include "shared/litellm/import.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cmath>
#include <utility>

#include "shared/litellm/draft.h"
#include "shared/protojson/typed.h"

namespace aurora::litellm {
namespace {

constexpr std::string_view kVariablePrefix = "os.environ/";
constexpr int64_t kRetriesMax = 10;

// Names of aliases have the letters of names everywhere (controlplane/policy/kinds/field.h).
bool IsName(std::string_view text) {
  return !text.empty() && text.size() <= 128 && std::isalnum(static_cast<unsigned char>(text.front())) != 0 &&
         std::all_of(text.begin(), text.end(), [](unsigned char c) {
           return std::isalnum(c) != 0 ||
                  std::string_view("._:/@+-").find(static_cast<char>(c)) != std::string_view::npos;
         });
}

// Settings that are numbers, also if the file has them in quotes or as "3.0".
constexpr std::array<std::string_view, 23> kNumbers = {"timeout",
                                                       "max_tokens",
                                                       "stream_timeout",
                                                       "request_timeout",
                                                       "cooldown_time",
                                                       "max_retries",
                                                       "num_retries",
                                                       "allowed_fails",
                                                       "weight",
                                                       "order",
                                                       "rpm",
                                                       "tpm",
                                                       "rpm_limit",
                                                       "tpm_limit",
                                                       "max_parallel_requests",
                                                       "max_budget",
                                                       "max_input_tokens",
                                                       "max_output_tokens",
                                                       "input_cost_per_token",
                                                       "output_cost_per_token",
                                                       "cache_read_input_token_cost",
                                                       "cache_creation_input_token_cost",
                                                       "default_max_retries"};

void ReadNumbers(Json& value) {
  for (auto& [name, inner] : value.items()) {
    if (inner.is_structured()) {
      ReadNumbers(inner);
    } else if (value.is_object() && (inner.is_string() || inner.is_number_float()) &&
               std::find(kNumbers.begin(), kNumbers.end(), name) != kNumbers.end()) {
      const absl::StatusOr<double> number =
          inner.is_string() ? protojson::ReadNumber(inner.get_ref<const std::string&>()) : inner.get<double>();
      if (number.ok()) {
        const bool whole = std::floor(*number) == *number && std::abs(*number) < 1e15;
        inner = whole ? Json(static_cast<int64_t>(*number)) : Json(*number);
      }
    }
  }
}

void WriteConnections(Draft& draft) {
  for (Connection& connection : draft.connections) {
    if (!connection.any_model) {
      connection.spec["models"] = connection.models;
    }
    draft.out.documents.push_back({"Provider", connection.name, std::move(connection.spec)});
  }
}

void WriteGroups(Draft& draft) {
  for (const Group& group : draft.groups) {
    if (group.targets.size() == 1 && group.targets.front().model == group.name) {
      if (!group.targets.front().defaults.empty() || !group.class_fallbacks.empty()) {
        draft.Say(group.field, "is the model's own name, so its default parameters and fallbacks are not imported");
      }
      continue;  // the provider's own name for it
    }
    if (!IsName(group.name)) {
      draft.Say(group.field, "is not imported: a name has 1 to 128 of A-Z a-z 0-9 . _ : / @ + -");
      continue;
    }
    Json spec = Json::object();
    if (!draft.strategy.empty()) {
      spec["strategy"] = draft.strategy;
    }
    for (const Target& target : group.targets) {
      Json out;
      out["model"] = target.model;
      if (target.weight > 0) {
        out["weight"] = target.weight;
      }
      if (target.order > 0) {
        out["order"] = target.order;
      }
      out.update(target.defaults);
      spec["targets"].push_back(std::move(out));
    }
    for (const auto& [name, models] : group.class_fallbacks) {
      spec[name] = models;
    }
    draft.out.documents.push_back({"Alias", group.name, std::move(spec)});
  }
}

}  // namespace

const Json& Get(const Json& object, std::string_view name) {
  static const Json kNull;
  const auto found = object.is_object() ? object.find(std::string(name)) : object.end();
  return object.is_object() && found != object.end() ? *found : kNull;
}

std::string TextOf(const Json& value, const std::string& field, Draft& draft) {
  std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (!text.starts_with(kVariablePrefix)) {
    return text;
  }
  const std::string name = text.substr(kVariablePrefix.size());
  const auto found = draft.environment.find(name);
  if (found == draft.environment.end() || found->second.empty()) {
    draft.Say(field, "has no value: the environment variable " + name +
                         " is not set here; set it or write the value out, and import again");
    return "";
  }
  return found->second;
}

std::string Slug(std::string_view text) {
  std::string out;
  for (const char c : text.substr(0, 100)) {
    const bool fits = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '_' || c == '-';
    out += fits ? c : '-';
  }
  return out.empty() || std::isalnum(static_cast<unsigned char>(out.front())) != 0 ? out : "x" + out;
}

std::string_view PeriodOf(const std::string& duration) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 12> kPeriods = {{{"1h", "hour"},
                                                                                       {"60m", "hour"},
                                                                                       {"1d", "day"},
                                                                                       {"24h", "day"},
                                                                                       {"daily", "day"},
                                                                                       {"7d", "week"},
                                                                                       {"1w", "week"},
                                                                                       {"weekly", "week"},
                                                                                       {"30d", "month"},
                                                                                       {"31d", "month"},
                                                                                       {"1mo", "month"},
                                                                                       {"monthly", "month"}}};
  for (const auto& [theirs, ours] : kPeriods) {
    if (duration == theirs) {
      return ours;
    }
  }
  return "";
}

int64_t Millis(const Json& seconds) {
  return static_cast<int64_t>(seconds.get<double>() * 1000);
}

int64_t Retries(const Json& count) {
  const auto retries = count.get<int64_t>();
  return retries <= 0 ? -1 : std::min(retries, kRetriesMax);
}

Imported FromLiteLlm(const Json& typed, const Environment& environment) {
  Json config = typed;
  ReadNumbers(config);
  Draft draft(environment);
  FindVariables(config, draft);
  ReadModelList(Get(config, "model_list"), draft);
  for (const char* section : {"router_settings", "litellm_settings", "general_settings"}) {
    ReadSettings(Get(config, section), section, draft);
  }
  ReadKeys(config, draft);
  constexpr std::array<std::string_view, 9> kKnown = {
      "model_list",  "router_settings", "litellm_settings", "general_settings", "keys",
      "total_count", "current_page",    "total_pages",      "page_size"};
  for (const auto& [name, value] : config.items()) {
    if (std::find(kKnown.begin(), kKnown.end(), name) == kKnown.end()) {
      draft.Say(name, "is not imported");
    }
  }
  WriteConnections(draft);
  WriteGroups(draft);
  draft.out.documents.insert(draft.out.documents.end(), draft.more.begin(), draft.more.end());
  return std::move(draft.out);
}

}  // namespace aurora::litellm
