#include "shared/litellm/prices/update.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <set>
#include <utility>

#include "shared/litellm/prices/plausibility.h"
#include "shared/litellm/prices/rates.h"

namespace aurora::litellm {
namespace {

constexpr size_t kPricesOfModelMax = 64;  // the bound of CatalogModel.prices

// The order of members does not count, and neither does less than a nanodollar.
bool IsSameValue(const Json& a, const Json& b) {
  if (a.is_number() && b.is_number()) {
    return std::abs(a.get<double>() - b.get<double>()) < 1e-9;
  }
  if (!a.is_structured() || a.type() != b.type() || a.size() != b.size()) {
    return a == b;
  }
  if (a.is_array()) {
    return std::equal(a.begin(), a.end(), b.begin(), IsSameValue);
  }
  const auto members = a.items();
  return std::all_of(members.begin(), members.end(),
                     [&b](const auto& member) { return IsSameValue(member.value(), MemberOf(b, member.key())); });
}

// False if no member differs.
bool NoteDifferences(const std::string& id, const Json& before, const Json& after, std::vector<ModelChange>& changes) {
  const size_t noted = changes.size();
  std::set<std::string> seen = {"prices", "effective_from"};
  for (const Json* const side : {&after, &before}) {
    for (const auto& member : side->items()) {
      const std::string& field = member.key();
      if (seen.insert(field).second && !IsSameValue(MemberOf(before, field), MemberOf(after, field))) {
        changes.push_back({id, field, MemberOf(before, field), MemberOf(after, field)});
      }
    }
  }
  return changes.size() > noted;
}

using Timeline = std::map<std::string, Json>;  // prices by their effective_from, which is "" for the first

Timeline TimelineOf(const Json& model) {
  Timeline timeline;
  for (const Json& price : MemberOf(model, "prices")) {
    timeline[TextIn(price, "effective_from")] = price;
  }
  return timeline;
}

Json PriceIn(const Timeline& timeline, const std::string& time) {
  const auto later = timeline.upper_bound(time);
  return later == timeline.begin() ? Json() : std::prev(later)->second;
}

// Makes `price` the one in effect from this time on, unless it is already.
void SetPriceFrom(const std::string& from, Json price, const std::string& id, Timeline& timeline,
                  std::vector<ModelChange>& changes) {
  if (!price.is_null() && NoteDifferences(id, PriceIn(timeline, from), price, changes)) {
    price.erase("effective_from");
    timeline[from] = Json::object({{"effective_from", from}});
    timeline[from].update(price);
  }
}

// A scheduled price applies from its own time, even a past one, unless the model has had another price since then.
// Any other change applies from now on.
void UpdatePrices(const std::string& id, const Timeline& listed, const std::string& now, Timeline& timeline,
                  std::vector<ModelChange>& changes) {
  const auto future = timeline.upper_bound(now);
  const std::string last_change = future == timeline.begin() ? "" : std::prev(future)->first;
  for (const auto& [from, price] : listed) {
    if (from > last_change && from <= now) {
      SetPriceFrom(from, price, id, timeline, changes);
    }
  }
  SetPriceFrom(now, PriceIn(listed, now), id, timeline, changes);

  // A schedule replaces the earlier one. Without one, what an operator has scheduled stays.
  if (listed.upper_bound(now) != listed.end()) {
    for (auto old = timeline.upper_bound(now); old != timeline.end();) {
      if (listed.contains(old->first)) {
        ++old;
        continue;
      }
      changes.push_back({id, "effective_from", old->first, nullptr});
      old = timeline.erase(old);
    }
  }
  for (auto step = listed.upper_bound(now); step != listed.end(); ++step) {
    SetPriceFrom(step->first, step->second, id, timeline, changes);
  }
}

void UpdateModel(Json& model, const Json& listed, const std::string& now, std::vector<ModelChange>& changes) {
  const std::string id = TextIn(listed, "id");
  Timeline timeline = TimelineOf(model);
  const Timeline theirs = TimelineOf(listed);
  const auto is_error = [&listed](const auto& step) { return !ImplausibleRateOf(listed, step.second).empty(); };

  // A field that the list lacks stays, as it does where a stored Catalog omits it.
  Json updated = model;
  updated.update(listed);
  NoteDifferences(id, model, updated, changes);
  model = std::move(updated);
  if (theirs.empty()) {
    return;
  }

  // Past requests should not keep a price that was an error of an earlier list.
  if (std::ranges::all_of(timeline, is_error)) {
    NoteDifferences(id, PriceIn(timeline, now), PriceIn(theirs, now), changes);
    return;
  }
  UpdatePrices(id, theirs, now, timeline, changes);
  while (timeline.size() > kPricesOfModelMax) {
    timeline.erase(timeline.begin());
  }
  model["prices"] = Json::array();
  for (auto& [from, price] : timeline) {
    model["prices"].push_back(std::move(price));
  }
}

}  // namespace

std::vector<ModelChange> Update(Models& models, const Models& listed, const std::string& now) {
  std::vector<ModelChange> changes;
  for (const auto& [id, model] : listed) {
    if (const auto [known, is_new] = models.try_emplace(id, model); is_new) {
      changes.push_back({id, "new model", nullptr, PriceIn(TimelineOf(model), now)});
    } else {
      UpdateModel(known->second, model, now, changes);
    }
  }
  return changes;
}

Models ModelsOf(const Json& spec) {
  Models models;
  for (const Json& model : MemberOf(spec, "models")) {
    models[TextIn(model, "id")] = model;
  }
  return models;
}

Json SpecOf(const Models& models, const std::string& version) {
  Json spec;
  spec["source"] =
      "litellm " + version + ": https://github.com/BerriAI/litellm, Copyright (c) 2023 Berri AI, MIT license";
  for (const auto& [id, model] : models) {
    spec["models"].push_back(model);
  }
  return spec;
}

}  // namespace aurora::litellm
