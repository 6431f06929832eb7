#include "dataplane/routing/router/models.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/types/aliases.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/auth/tuned_models.h"
#include "dataplane/routing/router/route.h"
#include "dataplane/translate/protocols/table.h"
#include "shared/base/model_pattern.h"

namespace aurora::listing {
namespace {

// The values of `supportedGenerationMethods` in Google's list.
constexpr std::string_view kGenerates = R"(["generateContent","countTokens"])";
constexpr std::string_view kNoMethods = "[]";

struct Entry : dialect::ListedModel {
  std::string_view google_methods;  // "": nothing shows what kind of model it is
};
using EntryVisitor = absl::FunctionRef<void(const Entry&, const model::Price*)>;

// The catalog has no modality for rankings and pages, and lacks some models altogether. Their names show their kind.
std::string_view GoogleMethodsOf(const model::Provider& provider, std::string_view name, const model::Facts* facts) {
  const auto is_named = [name](std::string_view part) { return name.find(part) != std::string_view::npos; };
  const auto writes = [facts](std::string_view modality) {
    return facts != nullptr && std::ranges::count(facts->output_modalities, modality) > 0;
  };
  const bool at_google = provider.dialect == model::Dialect::kGemini || provider.dialect == model::Dialect::kVertex;
  if (is_named("rerank") || is_named("-ranker") || is_named("mistral-ocr")) {
    return kNoMethods;
  }
  if (writes("embedding")) {
    return R"(["embedContent","batchEmbedContents"])";
  }
  if (at_google && (writes("video") || name.starts_with("veo-"))) {
    return R"(["predictLongRunning"])";
  }
  if (facts == nullptr) {
    return "";
  }
  return at_google || facts->output_modalities.empty() || writes("text") ? kGenerates : kNoMethods;
}

// Clients would take an estimate for the model's price, so the list has none.
const model::Price* ListedPrice(const Lister& lister, const model::Facts* facts, std::string_view provider,
                                std::string_view name) {
  const bool estimated = facts != nullptr && !facts->estimated_from.empty();
  return model::PriceOf(lister.catalog, estimated ? nullptr : facts, provider, name, lister.unix_s);
}

const model::Facts* FactsOfTarget(const model::Catalog& catalog, const routing::Candidate& target,
                                  std::string_view alias) {
  return target.model == routing::kNoModel ? model::FactsOf(catalog, catalog.providers[target.provider].name,
                                                            routing::ModelName(catalog, target, alias))
                                           : catalog.models[target.model].facts.get();
}

// The catalog omits modalities that are only text.
std::vector<std::string> ModalitiesOr(const std::vector<std::string>& listed) {
  return listed.empty() ? std::vector<std::string>{"text"} : listed;
}

void KeepCommonWords(const std::vector<std::string>& other, std::vector<std::string>& words) {
  std::erase_if(words, [&other](const std::string& word) { return std::ranges::count(other, word) == 0; });
}

// What all regular targets offer, so that a request within it suits any of them. A target that the catalog lacks
// promises only text, of an unknown length. Empty: none is known.
std::optional<model::Facts> FactsOfAlias(const model::Catalog& catalog, const routing::Route& route,
                                         std::string_view alias) {
  const model::Facts unknown;
  model::Facts common;
  bool is_any_known = false;
  for (uint32_t i = 0; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const model::Facts* const known = FactsOfTarget(catalog, route.candidates[i], alias);
    const model::Facts& facts = known == nullptr ? unknown : *known;
    is_any_known = is_any_known || known != nullptr;
    if (i == 0) {
      common.context_window = facts.context_window;
      common.output_max = facts.output_max;
      common.input_modalities = ModalitiesOr(facts.input_modalities);
      common.output_modalities = ModalitiesOr(facts.output_modalities);
      common.reasoning_levels = facts.reasoning_levels;
    }
    common.context_window = std::min(common.context_window, facts.context_window);
    common.output_max = std::min(common.output_max, facts.output_max);
    KeepCommonWords(ModalitiesOr(facts.input_modalities), common.input_modalities);
    KeepCommonWords(ModalitiesOr(facts.output_modalities), common.output_modalities);
    KeepCommonWords(facts.reasoning_levels, common.reasoning_levels);
  }
  return is_any_known ? std::optional(std::move(common)) : std::nullopt;
}

// A target of an unknown kind is taken to be like the others.
std::string_view GoogleMethodsOfAlias(const model::Catalog& catalog, const routing::Route& route,
                                      std::string_view alias) {
  std::string_view common;
  for (uint32_t i = 0; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const routing::Candidate& target = route.candidates[i];
    const std::string_view methods =
        GoogleMethodsOf(catalog.providers[target.provider], routing::ModelName(catalog, target, alias),
                        FactsOfTarget(catalog, target, alias));
    if (!methods.empty()) {
      common = common.empty() || common == methods ? methods : kNoMethods;
    }
  }
  return common;
}

// Of the targets that an alias tries regularly, the most expensive one. Null: one of them has no price.
const model::Price* PriceOfAlias(const Lister& lister, const routing::Route& route, std::string_view alias) {
  const model::Catalog& catalog = lister.catalog;
  const model::Price* highest = nullptr;
  for (uint32_t i = 0; i < route.count && route.RoleAt(i) == model::TargetRole::kRegular; ++i) {
    const routing::Candidate& target = route.candidates[i];
    const model::Provider& provider = catalog.providers[target.provider];
    const std::string_view name = routing::ModelName(catalog, target, alias);
    const model::Price* const price = ListedPrice(lister, FactsOfTarget(catalog, target, alias), provider.name, name);
    if (price == nullptr && !provider.self_hosted()) {
      return nullptr;
    }
    if (price != nullptr && (highest == nullptr || model::TypicalCost(*price) > model::TypicalCost(*highest))) {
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

void AppendWordList(std::string_view name, const std::vector<std::string>& words, std::string& out) {
  for (size_t i = 0; i < words.size(); ++i) {
    out += i == 0 ? ",\"" + std::string(name) + "\":[\"" : ",\"";
    dialect::AppendEscaped(out, words[i]);
    out += i + 1 == words.size() ? "\"]" : "\"";
  }
}

// Google's list has no place for prices. Clients ignore members that they do not know.
void AppendModel(const Entry& entry, const model::Price* price, model::Dialect dialect, std::string& out) {
  constexpr double kPicoPerTokenInUsdPerMtok = 1e6;
  dialect::InfoOf(dialect).model_list->append_model(entry, out);
  out.pop_back();  // the end of the model's object
  if (dialect == model::Dialect::kGemini) {
    out += R"(,"supportedGenerationMethods":)";
    out += entry.google_methods.empty() ? kGenerates : entry.google_methods;
  }
  if (entry.facts != nullptr) {
    AppendWordList("input_modalities", entry.facts->input_modalities, out);
    AppendWordList("output_modalities", entry.facts->output_modalities, out);
    AppendWordList("reasoning_levels", entry.facts->reasoning_levels, out);
  }
  if (price == nullptr || dialect == model::Dialect::kGemini) {
    out += '}';
    return;
  }
  for (const auto& [member, rate] : {std::pair(R"(,"pricing":{"input_per_mtok":)", price->rates.input),
                                     std::pair(R"(,"output_per_mtok":)", price->rates.output),
                                     std::pair(R"(,"cached_input_per_mtok":)", price->rates.cached_input)}) {
    AppendNumber(member, static_cast<double>(rate) / kPicoPerTokenInUsdPerMtok, out);
  }
  AppendNumber(R"(,"per_request":)", static_cast<double>(price->per_request) / 1e9, out);
  out += "}}";
}

// The names that patterns give to the models which the catalog knows.
void AddNamesOfPatterns(const Lister& lister, std::set<std::string>& names) {
  const model::Catalog& catalog = lister.catalog;
  const auto is_hidden = [&](uint32_t index) {
    return policy::IsHiddenFromLists(lister.key, catalog, catalog.models[index]);
  };
  std::set<std::string_view> qualified;
  for (const auto& [name, index] : catalog.model_by_qualified_name) {
    if (!is_hidden(index)) {
      qualified.insert(name);
    }
  }
  for (const model::AliasPattern& pattern : catalog.alias_patterns) {
    const model::Alias& alias =
        routing::ChooseRule(pattern.alias, {.asked = {}, .key = &lister.key, .now = lister.now});
    for (const model::AliasTarget& target : alias.targets) {
      if (target.role != model::TargetRole::kRegular || !target.model.ends_with('*')) {
        continue;
      }
      const std::string_view prefix = WithoutStar(target.model);
      for (auto at = qualified.upper_bound(prefix); at != qualified.end() && at->starts_with(prefix); ++at) {
        names.insert(std::string(WithoutStar(alias.name)).append(at->substr(prefix.size())));
      }
    }
  }

  // A pattern also takes over the names of models.
  for (const auto& [name, models] : catalog.models_by_name) {
    if (model::FindAliasPattern(catalog, name) != nullptr && !std::ranges::all_of(models, is_hidden)) {
      names.insert(name);
    }
  }
}

// Visits it if the key may use it. False: the name means no alias.
bool VisitAlias(const Lister& lister, const std::string& name, EntryVisitor visit) {
  routing::Route route;
  routing::Expansion expanded;
  for (const routes::RouteInfo* endpoint : {&routes::kChatCompletions, &routes::kMessages}) {
    if (route.count == 0) {
      expanded = routing::Resolve(lister.catalog, {name, endpoint, &lister.key, lister.now}, lister.health, route);
    }
  }
  if (route.alias != nullptr && route.count > 0) {
    const std::optional<model::Facts> facts = FactsOfAlias(lister.catalog, route, name);
    visit(Entry{{name, "", "alias", 0, facts.has_value() ? &*facts : nullptr},
                GoogleMethodsOfAlias(lister.catalog, route, name)},
          PriceOfAlias(lister, route, name));
  }
  return route.alias != nullptr;
}

// Returns the names that mean an alias, even if the key may not use it.
std::set<std::string> VisitAliases(const Lister& lister, EntryVisitor visit) {
  const model::Catalog& catalog = lister.catalog;
  std::set<std::string> names;
  for (const auto& [name, alias] : catalog.aliases) {
    names.insert(name);
  }
  if (!catalog.alias_patterns.empty()) {
    AddNamesOfPatterns(lister, names);
  }

  for (auto name = names.begin(); name != names.end();) {
    name = VisitAlias(lister, *name, visit) ? std::next(name) : names.erase(name);
  }
  return names;
}

enum class Listed : uint8_t { kNo, kByName, kWithProvider };

Listed HowListed(const model::Provider& provider, std::string_view model) {
  if (!provider.listed_models.has_value()) {
    return Listed::kByName;
  }
  for (const std::string& pattern : *provider.listed_models) {
    if (ModelMatches(pattern, "", model)) {
      return Listed::kByName;
    }
    if (pattern.starts_with(provider.name + "/") && ModelMatches(pattern, provider.name, model)) {
      return Listed::kWithProvider;
    }
  }
  return Listed::kNo;
}

// The first model of a name is listed under that name, the others as provider/name. If an alias has the same name, the
// name always means the alias.
void ForEachModel(const Lister& lister, bool also_hidden, EntryVisitor visit) {
  const model::Catalog& catalog = lister.catalog;
  const std::set<std::string> aliases = VisitAliases(lister, visit);
  absl::flat_hash_set<std::string_view> seen(aliases.begin(), aliases.end());
  for (const model::Model& model : catalog.models) {
    if (!model.enabled || model.provider_index >= catalog.providers.size()) {
      continue;
    }
    const model::Provider& provider = catalog.providers[model.provider_index];
    if (!policy::MayUse(lister.key, catalog, {provider.name, model.id, ""})) {
      continue;
    }
    if (!also_hidden && policy::IsHiddenFromLists(lister.key, catalog, model)) {
      continue;
    }
    const Listed listed = also_hidden ? Listed::kByName : HowListed(provider, model.id);
    const bool by_name = seen.insert(model.id).second && listed == Listed::kByName;
    const Entry entry{{by_name ? model.id : provider.name + "/" + model.id, model.display_name, provider.name,
                       model.created_s, model.facts.get()},
                      GoogleMethodsOf(provider, model.id, model.facts.get())};
    if (listed != Listed::kNo && !aliases.contains(entry.id)) {
      visit(entry, ListedPrice(lister, model.facts.get(), provider.name, model.id));
    }
  }
}

}  // namespace

void ForEachListedModel(const Lister& lister, ModelVisitor visit) {
  ForEachModel(lister, /*also_hidden=*/false,
               [visit](const Entry& entry, const model::Price* price) { visit(entry, price); });
}

std::string ListModels(const Lister& lister, model::Dialect dialect) {
  std::string first;
  std::string last;
  const dialect::ModelListFormat& format = *dialect::InfoOf(dialect).model_list;
  std::string body(format.begin);
  ForEachModel(lister, /*also_hidden=*/false, [&](const Entry& entry, const model::Price* price) {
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
  ForEachModel(lister, /*also_hidden=*/true, [&](const Entry& entry, const model::Price* price) {
    const bool qualified = wanted.size() > entry.owner.size() && wanted.starts_with(entry.owner) &&
                           wanted[entry.owner.size()] == '/' && wanted.substr(entry.owner.size() + 1) == entry.id;
    if (body.empty() && (entry.id == wanted || qualified)) {
      AppendModel(entry, price, dialect, body);
    }
  });

  // A pattern also serves names that no list has.
  if (body.empty() && !lister.catalog.alias_patterns.empty()) {
    VisitAlias(lister, std::string(wanted),
               [&](const Entry& entry, const model::Price* price) { AppendModel(entry, price, dialect, body); });
  }
  return body;
}

std::vector<std::string> ModelNames(const Lister& lister) {
  std::vector<std::string> names;
  ForEachModel(lister, /*also_hidden=*/false,
               [&names](const Entry& entry, const model::Price* /*price*/) { names.push_back(entry.id); });
  return names;
}

}  // namespace aurora::listing
