#include "dataplane/proxy/self_service/key_info.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/routing/router/models.h"
#include "shared/base/civil.h"
#include "shared/http/query.h"
#include "shared/http/url.h"
#include "shared/time_zone/time_zone.h"

namespace aurora::exchange {
namespace {

class KeyWriter {
 public:
  KeyWriter(const admission::Environment& context, std::string& out) : context_(context), json_(out) {}

  void Key(const admission::Admission& admitted, std::string_view person, const charges::Hold* limits) {
    const model::AuthKey& key = admitted.key();
    json_.Object().Text("object", "key");
    Text("name", key.name);
    Text("user_path", person.empty() ? key.user_path : person);
    person.empty() ? (void)json_.Raw("person", "null") : Text("person", person.substr(person.rfind('/') + 1));
    Time("expires_at", key.expires_at_ms / 1000);
    Names("allowed_providers", key.allowed_providers);
    Names("allowed_models", key.allowed_models);
    Names("denied_models", key.denied_models);
    Names("tools", key.tools);
    Names("models", listing::ModelNames({admitted.catalog(), key, *context_.health, context_.now, now_s()}));
    for (const bool budgets : {false, true}) {
      json_.Array(budgets ? "budgets" : "limits");
      for (size_t i = 0; limits != nullptr && i < limits->limits.size(); ++i) {
        if ((limits->limits[i]->unit == model::LimitUnit::kMicroUsd) == budgets) {
          Limit(*limits->limits[i], Remaining(*limits, i), limits->hub != nullptr);
        }
      }
      json_.EndArray();
    }
    json_.EndObject();
  }

 private:
  int64_t now_s() const { return context_.unix_us / 1'000'000; }

  void Text(std::string_view name, std::string_view text) { json_.Text(name, dialect::Escape(text, *context_.arena)); }

  // 0: null.
  void Time(std::string_view name, int64_t unix_s) {
    std::string text;
    AppendRfc3339(text, unix_s);
    unix_s == 0 ? json_.Raw(name, "null") : json_.Text(name, text);
  }

  void Names(std::string_view name, const model::NameSet& names) {
    if (!names.has_value()) {
      json_.Raw(name, "null");
      return;
    }
    json_.Array(name);
    for (const std::string& each : *names) {
      json_.Text(dialect::Escape(each, *context_.arena));
    }
    json_.EndArray();
  }

  // Absent: a leaf under fail_open has no verdict.
  std::optional<int64_t> Remaining(const charges::Hold& hold, size_t index) const {
    if (hold.hub == nullptr) {
      return context_.charges->Left(*hold.limits[index]);
    }
    return index < hold.left.size() ? std::optional(hold.left[index]) : std::nullopt;
  }

  void Limit(const model::CountedLimit& limit, std::optional<int64_t> remaining, bool from_hub) {
    json_.Object();
    Text("scope", limit.path == nullptr ? std::string_view("key") : *limit.path);
    if (limit.unit == model::LimitUnit::kMicroUsd) {
      json_.Text("period", charges::NameOf(limit.window)).Raw("limit_usd", charges::UsdText(limit.max));
      json_.Raw("remaining_usd", remaining.has_value() ? charges::UsdText(*remaining) : "null");
      json_.Text("state", quota::NameOf(context_.charges->StateOf(limit, from_hub ? remaining : std::nullopt)));
      if (limit.credit() > 0) {
        json_.Raw("credit_usd", charges::UsdText(limit.credit()));
      }
      if (limit.imported() > 0) {
        json_.Raw("imported_usd", charges::UsdText(limit.imported()));
      }
      if (limit.zone != tz::kUtc) {
        Text("time_zone", tz::NameOf(limit.zone));
      }
      if (!limit.model_budget().empty()) {
        Text("name", limit.model_budget());
        Names("models", limit.terms->models);
      }
    } else {
      // As the fields of a RateLimit.
      const std::string unit = limit.unit == model::LimitUnit::kTokens ? "tokens_per_" : "requests_per_";
      json_.Text("type", limit.unit == model::LimitUnit::kRunning ? "concurrent_requests"
                                                                  : unit + std::string(charges::NameOf(limit.window)));
      json_.Number("limit", limit.max).Raw("remaining", remaining.has_value() ? std::to_string(*remaining) : "null");
    }
    Time("resets_at", charges::ResetOf(limit, now_s()));
    json_.EndObject();
  }

  const admission::Environment& context_;
  dialect::JsonWriter json_;
};

}  // namespace

std::string DescribeKey(const admission::Environment& context, const admission::Admission& admitted,
                        std::string_view person, const charges::Hold* limits) {
  std::string body;
  KeyWriter(context, body).Key(admitted, person, limits);
  return body;
}

std::string ParameterOf(std::string_view query, std::string_view name) {
  std::string raw(http::ParameterValue(query, name));
  std::replace(raw.begin(), raw.end(), '+', ' ');
  std::string decoded;
  return http::PercentDecode(raw, decoded) ? decoded : raw;
}

}  // namespace aurora::exchange
