#include "dataplane/proxy/self_service/litellm_info.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/limits/admission/agent_budget.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/proxy/self_service/key_info.h"
#include "shared/base/civil.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kKeyInfo = "/v1/key/info";
constexpr std::string_view kTeamInfo = "/v1/team/info";

bool Has(const std::vector<std::string>& names, std::string_view name) {
  return std::ranges::find(names, name) != names.end();
}

std::string_view ModeOf(const model::Facts& facts) {
  if (facts.output_modalities.empty() || Has(facts.output_modalities, "text")) {
    const bool only_hears = facts.input_modalities.size() == 1 && facts.input_modalities.front() == "audio";
    return only_hears ? "audio_transcription" : "chat";
  }
  if (Has(facts.output_modalities, "embedding")) {
    return "embedding";
  }
  if (Has(facts.output_modalities, "video")) {
    return "video_generation";
  }
  return Has(facts.output_modalities, "audio") ? "audio_speech" : "image_generation";
}

// LiteLLM writes null for what it does not know.
void WriteModelFacts(const model::Facts* known, const model::Price* price, dialect::JsonWriter& json) {
  static const model::Facts kUnknown;
  const model::Facts& facts = known == nullptr ? kUnknown : *known;
  json.Text("mode", ModeOf(facts));
  for (const auto& [name, tokens] :
       {std::pair("max_input_tokens", facts.context_window), std::pair("max_output_tokens", facts.output_max),
        std::pair("max_tokens", facts.output_max)}) {
    json.Raw(name, tokens == 0 ? "null" : std::to_string(tokens));
  }

  const model::Rates rates = price == nullptr ? model::Rates() : price->rates;
  for (const auto& [name, pico_usd] :
       {std::pair("input_cost_per_token", rates.input), std::pair("output_cost_per_token", rates.output),
        std::pair("cache_read_input_token_cost", rates.cached_input),
        std::pair("cache_creation_input_token_cost", rates.cache_write)}) {
    json.Raw(name, price == nullptr ? "null" : absl::StrFormat("%.15g", static_cast<double>(pico_usd) / 1e12));
  }

  // The catalog does not record tool calls. Editors hide a model without them, and nearly every chat model has them.
  json.Bool("supports_function_calling", ModeOf(facts) == "chat").Bool("supports_tool_choice", ModeOf(facts) == "chat");
  json.Bool("supports_vision", Has(facts.input_modalities, "image"));
  json.Bool("supports_pdf_input", Has(facts.input_modalities, "pdf") || Has(facts.input_modalities, "file"));
  json.Bool("supports_audio_input", Has(facts.input_modalities, "audio"));
  json.Bool("supports_reasoning", !facts.reasoning_levels.empty());
  json.Bool("supports_prompt_caching", rates.cached_input < rates.input);
}

// The nearest declared team, or else the first segment of the path.
std::string_view TeamPathOf(const model::SharedLimits* shared, std::string_view path) {
  std::string_view first;
  for (; path.size() > 1; path = model::ParentPath(path)) {
    if (shared != nullptr && shared->teams.contains(path)) {
      return path;
    }
    first = path;
  }
  return first;
}

std::string_view TeamIdOf(std::string_view path) {
  return path.substr(path.starts_with('/') ? 1 : 0);
}
std::string_view UserIdOf(std::string_view path) {
  return path.substr(path.rfind('/') + 1);
}

std::string_view DurationOf(model::LimitWindow window) {
  constexpr auto kDurations = std::to_array<std::string_view>({"", "1m", "1h", "1d", "7d", "1mo", ""});
  return kDurations[static_cast<size_t>(window)];
}

}  // namespace

std::optional<std::string> DescribeModelsForLiteLlm(const listing::Lister& lister, std::string_view route,
                                                    std::string_view query, memory::Arena& arena) {
  if (!route.starts_with("/v1/model")) {
    return std::nullopt;
  }

  const bool groups = route == "/v1/model_group/info";
  const std::string wanted = ParameterOf(query, groups ? "model_group" : "litellm_model_id");
  std::string body;
  dialect::JsonWriter json(body);
  json.Object().Array("data");
  listing::ForEachListedModel(lister, [&](const dialect::ListedModel& entry, const model::Price* price) {
    if (!wanted.empty() && wanted != entry.id) {
      return;
    }
    const std::string_view name = dialect::Escape(entry.id, arena);
    if (groups) {
      json.Object().Text("model_group", name).Array("providers").Text(dialect::Escape(entry.owner, arena)).EndArray();
      WriteModelFacts(entry.facts, price, json);
    } else {
      json.Object().Text("model_name", name).Object("litellm_params").Text("model", name).EndObject();
      json.Object("model_info").Text("id", name).Text("key", name);
      WriteModelFacts(entry.facts, price, json);
      json.EndObject();
    }
    json.EndObject();
  });
  json.EndArray().EndObject();
  return body;
}

class LiteLlmCaller::Writer {
 public:
  Writer(const LiteLlmCaller& caller, const model::AuthKey& key, memory::Arena& arena, std::string& out)
      : caller_(caller), key_(key), arena_(arena), json_(out) {}

  void KeyInfo() {
    json_.Object().Text("key", dialect::Escape(KeyName(), arena_)).Name("info");
    Key();
    json_.EndObject();
  }

  void UserInfo() {
    json_.Object();
    TextOrNull("user_id", UserIdOf(caller_.user_path_));
    json_.Object("user_info");
    TextOrNull("user_id", UserIdOf(caller_.user_path_));
    Limits(caller_.user_.max.has_value() ? caller_.user_ : caller_.key_);
    json_.EndObject();
    OwnKeyAsList();
    json_.Array("teams");
    if (!caller_.team_path_.empty()) {
      Team();
    }
    json_.EndArray().EndObject();
  }

  void TeamInfo() {
    json_.Object();
    TextOrNull("team_id", TeamIdOf(caller_.team_path_));
    json_.Name("team_info");
    Team();
    OwnKeyAsList();
    json_.Array("team_memberships");
    if (caller_.user_.max.has_value()) {
      json_.Object();
      Ids();
      json_.Raw("spend", caller_.user_.spend).Object("litellm_budget_table");
      Limits(caller_.user_);
      json_.EndObject().EndObject();
    }
    json_.EndArray().EndObject();
  }

 private:
  std::string KeyName() const { return "sk-..." + caller_.secret_end_; }

  void TextOrNull(std::string_view name, std::string_view text) {
    text.empty() ? json_.Raw(name, "null") : json_.Text(name, dialect::Escape(text, arena_));
  }

  void TimeOrNull(std::string_view name, int64_t unix_s) {
    std::string text;
    AppendRfc3339(text, unix_s);
    TextOrNull(name, unix_s == 0 ? "" : text);
  }

  void Ids() {
    TextOrNull("team_id", TeamIdOf(caller_.team_path_));
    TextOrNull("user_id", UserIdOf(caller_.user_path_));
  }

  void Limits(const Account& account) {
    json_.Raw("spend", account.spend);
    json_.Raw("max_budget", account.max.has_value() ? charges::UsdText(*account.max) : "null");
    TextOrNull("budget_duration", DurationOf(account.window));
    TimeOrNull("budget_reset_at", account.reset_s);
    for (const auto& [name, limit] :
         {std::pair("rpm_limit", account.requests_per_minute), std::pair("tpm_limit", account.tokens_per_minute),
          std::pair("max_parallel_requests", account.concurrent_requests)}) {
      json_.Raw(name, limit.has_value() ? std::to_string(*limit) : "null");
    }
  }

  void Key() {
    json_.Object();
    TextOrNull("key_name", KeyName());
    TextOrNull("key_alias", key_.name);
    Ids();
    TimeOrNull("expires", key_.expires_at_ms / 1000);
    json_.Bool("blocked", false).Raw("metadata", "{}").Array("models");
    // In LiteLLM an empty list allows all models.
    for (const std::string& name : key_.allowed_models.value_or(std::vector<std::string>())) {
      json_.Text(dialect::Escape(name, arena_));
    }
    if (key_.allowed_models.has_value() && key_.allowed_models->empty()) {
      json_.Text("no-default-models");
    }
    json_.EndArray();
    Limits(caller_.key_);
    json_.EndObject();
  }

  void OwnKeyAsList() {
    json_.Array("keys");
    Key();
    json_.EndArray();
  }

  void Team() {
    json_.Object();
    TextOrNull("team_id", TeamIdOf(caller_.team_path_));
    TextOrNull("team_alias", TeamIdOf(caller_.team_path_));
    Limits(caller_.team_);
    json_.Bool("blocked", false).Raw("metadata", "{}").Raw("models", "[]").Array("members_with_roles");
    if (!caller_.user_path_.empty()) {
      json_.Object().Text("role", "user");
      TextOrNull("user_id", UserIdOf(caller_.user_path_));
      json_.EndObject();
    }
    json_.EndArray().EndObject();
  }

  const LiteLlmCaller& caller_;
  const model::AuthKey& key_;
  memory::Arena& arena_;
  dialect::JsonWriter json_;
};

LiteLlmCaller::LiteLlmCaller(const admission::Environment& context, const admission::Admission& admitted,
                             std::string_view person, std::string_view secret)
    : team_path_(TeamPathOf(context.snapshot->shared_limits.get(), admitted.key().user_path)),
      user_path_(person.empty() ? std::string_view(admitted.key().user_path) : person),
      secret_end_(secret.substr(secret.size() - std::min<size_t>(secret.size(), 4))) {
  if (user_path_ == team_path_ || user_path_ == "/") {
    user_path_.clear();
  }
  if (!std::ranges::all_of(secret_end_, [](char c) { return c > ' ' && c < 0x7f; })) {
    secret_end_.clear();  // It could be a part of a character.
  }
}

admission::Rejected LiteLlmCaller::CheckQuery(const admission::Admission& admitted, std::string_view route,
                                              std::string_view query) const {
  const auto not_own = [](std::string_view parameter) {
    return admission::ClientError(404, "not_found",
                                  "This route only describes the caller's own key, user and team. Administrators use "
                                  "/admin/api/v1 or aurora-ctl.",
                                  parameter);
  };
  const model::SecretHash& hash = admitted.key_hash();
  const std::string key = ParameterOf(query, "key");
  if (!key.empty() && crypto::Sha256Of(key) != hash &&
      key != crypto::HexLower({reinterpret_cast<const char*>(hash.data()), hash.size()})) {
    return not_own("key");
  }
  if (const std::string user = ParameterOf(query, "user_id"); !user.empty() && user != UserIdOf(user_path_)) {
    return not_own("user_id");
  }
  if (const std::string team = ParameterOf(query, "team_id"); !team.empty() && TeamIdOf(team) != TeamIdOf(team_path_)) {
    return not_own("team_id");
  }
  if (route == kTeamInfo && team_path_.empty()) {
    return admission::ClientError(404, "not_found", "This API key belongs to no team.", "team_id");
  }
  return std::nullopt;
}

void LiteLlmCaller::ReadLimits(const admission::Environment& context, const charges::Hold& limits) {
  for (size_t i = 0; i < limits.limits.size(); ++i) {
    const model::CountedLimit& limit = *limits.limits[i];
    Account* const account = limit.path == nullptr       ? &key_
                             : *limit.path == user_path_ ? &user_
                             : *limit.path == team_path_ ? &team_
                                                         : nullptr;
    if (account != nullptr && limit.model_budget().empty()) {
      account->Add(limit, charges::UnspentOf(*context.charges, limits, i), context.unix_us / 1'000'000);
    }
  }

  // Tools show the key's budget, and a person's own budget is what limits a key without one.
  if (!key_.max.has_value() && user_.max.has_value()) {
    key_.max = user_.max;
    key_.window = user_.window;
    key_.reset_s = user_.reset_s;
    key_.spend = user_.spend;
  }
}

void LiteLlmCaller::Account::Add(const model::CountedLimit& limit, std::optional<int64_t> left, int64_t unix_s) {
  if (limit.unit == model::LimitUnit::kRunning) {
    concurrent_requests = limit.max;
  } else if (limit.window == model::LimitWindow::kMinute) {
    (limit.unit == model::LimitUnit::kTokens ? tokens_per_minute : requests_per_minute) = limit.max;
  } else if (limit.unit == model::LimitUnit::kMicroUsd && (!max.has_value() || left.value_or(limit.max) < unspent)) {
    max = limit.max;
    window = limit.window;
    unspent = left.value_or(limit.max);
    reset_s = charges::ResetOf(limit, unix_s);
    spend = left.has_value() ? charges::UsdText(std::max<int64_t>(limit.max - *left, 0)) : "null";
  }
}

bool LiteLlmCaller::NeedsUsage(std::string_view route) const {
  return route != kTeamInfo && !key_.max.has_value();
}

std::string LiteLlmCaller::UsageQuery(const admission::Environment& context) {
  const std::chrono::sys_seconds now(std::chrono::seconds(context.UsageTimeUs() / 1'000'000));
  const std::chrono::year_month_day today(std::chrono::floor<std::chrono::days>(now));
  return absl::StrCat("days=", static_cast<unsigned>(today.day()));
}

void LiteLlmCaller::ReadUsage(const std::string& usage) {
  if (dialect::JsonTree tree; tree.Parse(usage) && tree.root()["total"]["cost_usd"]) {
    key_.spend = tree.root()["total"]["cost_usd"].raw();
  }
}

std::string LiteLlmCaller::Describe(const model::AuthKey& key, std::string_view route, memory::Arena& arena) const {
  std::string body;
  Writer writer(*this, key, arena, body);
  if (route == kKeyInfo) {
    writer.KeyInfo();
  } else if (route == kTeamInfo) {
    writer.TeamInfo();
  } else {
    writer.UserInfo();
  }
  return body;
}

}  // namespace aurora::exchange
