#include "dataplane/routing/router/models.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::listing {
namespace {

using Entry = dialect::ListedModel;

// Clients would take an estimate for the model's price, so the list has none.
const model::Price* ListedPrice(const Lister& lister, const model::Facts* facts, std::string_view provider,
                                std::string_view name) {
  const bool estimated = facts != nullptr && !facts->estimated_from.empty();
  return model::PriceOf(lister.catalog, estimated ? nullptr : facts, provider, name, lister.unix_s);
}

// Of the targets that an alias tries regularly, the most expensive one. Null: one of them has no price.
const model::Price* PriceOfAlias(const Lister& lister, const routing::Route& route, std::string_view alias) {
  const model::Catalog& catalog = lister.catalog;
  const model::Price* highest = nullptr;
  for (uint32_t i = 0; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const routing::Candidate& target = route.candidates[i];
    const model::Provider& provider = catalog.providers[target.provider];
    const std::string_view name = routing::ModelName(catalog, target, alias);
    const model::Facts* const facts = target.model == routing::kNoModel ? model::FactsOf(catalog, provider.name, name)
                                                                        : catalog.models[target.model].facts.get();
    const model::Price* const price = ListedPrice(lister, facts, provider.name, name);
    if (price == nullptr && !model::IsOwnMachine(provider.type)) {
      return nullptr;
    }
    if (price != nullptr &&
        (highest == nullptr || model::TypicalCost(price, provider.type) > model::TypicalCost(highest, provider.type))) {
      highest = price;
    }
  }
  return highest;
}

void AppendNumber(std::string_view member, double value, std::string& out) {
  std::array<char, 64> digits{};
  out += member;
  out.append(digits.data(), std::to_chars(digits.begin(), digits.end(), value, std::chars_format::fixed).ptr);
}

// Google's list has no place for prices. The other clients keep members that they do not know.
void AppendModel(const Entry& entry, const model::Price* price, model::Dialect dialect, std::string& out) {
  constexpr double kPicoPerTokenInUsdPerMtok = 1e6;
  dialect::InfoOf(dialect).model_list->append_model(entry, out);
  if (price == nullptr || dialect == model::Dialect::kGemini) {
    return;
  }
  out.pop_back();  // the end of the model's object
  for (const auto& [member, rate] : {std::pair(R"(,"pricing":{"input_per_mtok":)", price->rates.input),
                                     std::pair(R"(,"output_per_mtok":)", price->rates.output),
                                     std::pair(R"(,"cached_input_per_mtok":)", price->rates.cached_input)}) {
    AppendNumber(member, static_cast<double>(rate) / kPicoPerTokenInUsdPerMtok, out);
  }
  AppendNumber(R"(,"per_request":)", static_cast<double>(price->per_request) / 1e9, out);
  out += "}}";
}

// Visits aliases by name, then models in catalog order. The first model of a name is listed under that name, the others
// as provider/name. If an alias has the same name, the name always means the alias, even for a key that may not use it.
template <class Visit>
void ForEachModel(const Lister& lister, Visit visit) {
  const model::Catalog& catalog = lister.catalog;
  const model::AuthKey& key = lister.key;
  std::vector<std::string_view> aliases;
  for (const auto& [name, alias] : catalog.aliases) {
    aliases.push_back(name);
  }
  std::sort(aliases.begin(), aliases.end());
  absl::flat_hash_set<std::string_view> seen;
  for (const std::string_view name : aliases) {
    routing::Route route;
    for (const routes::RouteInfo* endpoint : {&routes::kChatCompletions, &routes::kMessages}) {
      if (route.count == 0) {
        routing::Resolve(catalog, {name, endpoint, &key, lister.now}, lister.health, route);
      }
    }
    seen.insert(name);
    if (route.count > 0) {
      visit(Entry{std::string(name), "", "alias", 0}, PriceOfAlias(lister, route, name));
    }
  }
  for (const model::Model& model : catalog.models) {
    if (!model.enabled || model.provider_index >= catalog.providers.size()) {
      continue;
    }
    const model::Provider& provider = catalog.providers[model.provider_index];
    if (!policy::MayUse(key, catalog, {provider.name, model.id, ""})) {
      continue;
    }
    const bool first = seen.insert(model.id).second;
    visit(Entry{first ? model.id : provider.name + "/" + model.id, model.display_name, provider.name, model.created_s,
                model.facts.get()},
          ListedPrice(lister, model.facts.get(), provider.name, model.id));
  }
}

}  // namespace

std::string ListModels(const Lister& lister, model::Dialect dialect) {
  std::string first;
  std::string last;
  const dialect::ModelListFormat& format = *dialect::InfoOf(dialect).model_list;
  std::string body(format.begin);
  ForEachModel(lister, [&](const Entry& entry, const model::Price* price) {
    if (first.empty()) {
      first = entry.id;
    } else {
      body += ',';
    }
    last = entry.id;
    AppendModel(entry, price, dialect, body);
  });
  body += ']';
  format.append_paging(first, last, body);
  return body + '}';
}

std::string FindModel(const Lister& lister, model::Dialect dialect, std::string_view wanted) {
  std::string body;
  ForEachModel(lister, [&](const Entry& entry, const model::Price* price) {
    const bool qualified = wanted.size() > entry.owner.size() && wanted.starts_with(entry.owner) &&
                           wanted[entry.owner.size()] == '/' && wanted.substr(entry.owner.size() + 1) == entry.id;
    if (body.empty() && (entry.id == wanted || qualified)) {
      AppendModel(entry, price, dialect, body);
    }
  });
  return body;
}

std::vector<std::string> ModelNames(const Lister& lister) {
  std::vector<std::string> names;
  ForEachModel(lister, [&names](const Entry& entry, const model::Price* /*price*/) { names.push_back(entry.id); });
  return names;
}

}  // namespace aurora::listing
