// The keys of the proxy, as /key/list shows them. LiteLLM keeps the same hash of a secret as Aurora, so clients go on
// with the keys that they have. No key gets more than it had without a note.
#include <algorithm>
#include <array>
#include <limits>

#include "absl/strings/str_cat.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

constexpr size_t kHashDigits = 64;
constexpr double kLimitMax = 1e15;  // fits into a whole number

// Fields that are read below.
constexpr std::array<std::string_view, 12> kReadOfKeys = {
    "token",     "key_alias",  "team_alias",      "team_id", "models", "rpm_limit", "max_parallel_requests",
    "tpm_limit", "max_budget", "budget_duration", "expires", "blocked"};
// Fields that neither allow nor forbid anything.
constexpr std::array<std::string_view, 11> kBookkeeping = {
    "key_name",    "created_at",      "created_by",     "updated_at",       "updated_by",         "last_active",
    "model_spend", "budget_reset_at", "rotation_count", "last_rotation_at", "settings_updated_at"};

std::string Text(const Json& key, std::string_view name) {
  const Json& value = Get(key, name);
  return value.is_string() ? value.get<std::string>() : "";
}

// LiteLLM shows a field that nobody has set as null, false or empty. A limit of 0 is set.
bool IsSet(const Json& value) {
  return !value.empty() && value != Json(false) && value != Json("");
}

// What a key's limit or budget is worth.
enum class Bound { kNone, kSome, kNothing };

// `least`: the smallest value that lets a request pass.
Bound BoundOf(const Json& value, double least, const std::string& field, Draft& draft) {
  if (!value.is_number()) {
    if (IsSet(value)) {
      draft.Say(field, "is not imported: it is not a number, so the key is without this limit");
    }
    return Bound::kNone;
  }
  if (value.get<double>() >= least) {
    return Bound::kSome;
  }
  draft.Say(field, "is " + value.dump() + ", which allows nothing: the key is imported as disabled");
  return Bound::kNothing;
}

// False: a limit lets no request pass. Here 0 would mean no limit.
bool SetLimits(const Json& key, const std::string& field, Json& spec, Draft& draft) {
  const char* const limits[][2] = {{"rpm_limit", "requests_per_minute"},
                                   {"tpm_limit", "tokens_per_minute"},
                                   {"max_parallel_requests", "concurrent_requests"}};
  bool usable = true;
  for (const auto& [theirs, ours] : limits) {
    const Json& value = Get(key, theirs);
    const Bound bound = BoundOf(value, 1, absl::StrCat(field, ".", theirs), draft);
    if (bound == Bound::kSome) {
      spec["rate_limits"][ours] = static_cast<int64_t>(std::min(value.get<double>(), kLimitMax));
    }
    usable = usable && bound != Bound::kNothing;
  }
  return usable;
}

void SetModels(const Json& models, const std::string& field, Json& spec, Draft& draft) {
  if (!IsSet(models)) {
    return;
  }
  Json allowed = Json::array();
  for (const Json& model : models.is_array() ? models : Json::array({models})) {
    if (model == "all-proxy-models") {
      return;
    }
    if (model == "all-team-models") {
      draft.Say(field, "all-team-models is not imported: add the team's models to the key's allowed_models");
    } else {
      allowed.push_back(model);
    }
  }
  spec["allowed_models"] = std::move(allowed);  // an empty list allows nothing
}

void SetTeam(const Json& key, const std::string& field, Json& spec, Draft& draft) {
  const std::string_view name = Text(key, "team_alias").empty() ? "team_id" : "team_alias";
  const std::string team = Text(key, name);
  if (team.empty()) {
    return;
  }
  const std::string path = "/" + Slug(team);
  spec["user_path"] = path;
  if (draft.teams.insert(path).second) {
    draft.Say(field + "." + std::string(name),
              "is imported as the user path " + path +
                  ". The team's own models, limits and budget are not in this list: set them for that path");
  }
}

void SetEnd(const Json& expires, const std::string& field, Json& spec, Draft& draft) {
  if (IsSet(expires) && expires.is_string()) {
    spec["expires_at"] = expires;
  } else if (IsSet(expires)) {
    draft.Say(field, "is not imported: it is not a date, so the key does not expire");
  }
}

void AddBudget(const Json& key, const std::string& id, const std::string& field, Draft& draft) {
  const std::string_view period = PeriodOf(Text(key, "budget_duration"));
  if (period.empty()) {
    draft.Say(field, "is not imported, so the key has no budget: budgets are for an hour, a day, a week or a month");
  } else {
    draft.Add("Budget", "key:" + id + "@" + std::string(period), Json{{"limit_usd", Get(key, "max_budget")}});
  }
}

void SayField(const std::string& name, const Json& value, const std::string& field, Draft& draft) {
  if (name == "metadata" && value.is_object()) {
    for (const auto& [inner, set] : value.items()) {
      if (IsSet(set)) {
        draft.Say(absl::StrCat(field, ".", inner), "is not imported");
      }
    }
  } else if (name == "spend") {
    if (value != Json(0)) {
      draft.Say(field, "is not imported: what the key has spent counts from 0 again");
    }
  } else if (name == "user_id" || name == "org_id" || name == "organization_id" || name == "budget_id") {
    draft.Say(field, "is not imported, and neither are the models, limits and budget that come with it");
  } else {
    draft.Say(field, "is not imported");
  }
}

// Every field that is set and not read gets a note, also one that LiteLLM adds later.
void SayOtherFields(const Json& key, const std::string& field, Draft& draft) {
  for (const auto& [name, value] : key.items()) {
    if (IsSet(value) && std::find(kReadOfKeys.begin(), kReadOfKeys.end(), name) == kReadOfKeys.end() &&
        std::find(kBookkeeping.begin(), kBookkeeping.end(), name) == kBookkeeping.end()) {
      SayField(name, value, absl::StrCat(field, ".", name), draft);
    }
  }
}

void ReadKey(const Json& key, const std::string& field, Draft& draft) {
  const std::string hash = Text(key, "token");
  if (!key.is_object() || hash.size() != kHashDigits) {
    draft.Say(field, "is not imported: it has no token; request /key/list?return_full_object=true");
    return;
  }
  const std::string alias = Text(key, "key_alias");
  const std::string id = alias.empty() ? "litellm-" + hash.substr(0, 8) : Slug(alias);
  Json spec = Json::object();
  spec["name"] = alias.empty() ? id : alias;
  spec["sha256"] = hash;
  SetTeam(key, field, spec, draft);
  SetModels(Get(key, "models"), field + ".models", spec, draft);
  const bool usable = SetLimits(key, field, spec, draft);
  SetEnd(Get(key, "expires"), field + ".expires", spec, draft);
  const Bound budget =
      BoundOf(Get(key, "max_budget"), std::numeric_limits<double>::min(), field + ".max_budget", draft);
  spec["enabled"] = usable && budget != Bound::kNothing && !IsSet(Get(key, "blocked"));
  draft.Add("AuthKey", id, std::move(spec));
  if (budget == Bound::kSome) {
    AddBudget(key, id, field + ".max_budget", draft);
  }
  SayOtherFields(key, field, draft);
}

}  // namespace

void ReadKeys(const Json& answer, Draft& draft) {
  const Json& keys = Get(answer, "keys");
  for (size_t i = 0; keys.is_array() && i < keys.size(); ++i) {
    ReadKey(keys[i], "keys[" + std::to_string(i) + "]", draft);
  }
  if (const Json& pages = Get(answer, "total_pages"); pages.is_number() && pages.get<double>() > 1) {
    draft.Say("total_pages", "is " + pages.dump() + ", and this is one of them: import each, with &page=1 to &page=" +
                                 pages.dump() + " in the address");
  }
}

}  // namespace aurora::litellm
