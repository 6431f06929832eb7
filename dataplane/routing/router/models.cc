#include "dataplane/routing/router/models.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/router/route.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::listing {
namespace {

using Entry = dialect::ListedModel;

// Visits aliases by name, then models in catalog order. The first model of a name is listed under that name, the others
// as provider/name. If an alias has the same name, the name always means the alias, even for a key that may not use it.
template <class Visit>
void ForEachModel(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                  Visit visit) {
  std::vector<std::string_view> aliases;
  for (const auto& [name, alias] : catalog.aliases) {
    aliases.push_back(name);
  }
  std::sort(aliases.begin(), aliases.end());
  absl::flat_hash_set<std::string_view> seen;
  for (const std::string_view name : aliases) {
    routing::Route route;
    bool usable = false;
    for (const routes::RouteInfo* endpoint : {&routes::kChatCompletions, &routes::kMessages}) {
      routing::Resolve(catalog, {name, endpoint, &key, now}, health, route);
      usable = usable || route.count > 0;
    }
    seen.insert(name);
    if (usable) {
      visit(Entry{std::string(name), "", "alias", 0});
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
                model.facts.get()});
  }
}

}  // namespace

std::string ListModels(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                       model::Dialect dialect) {
  std::string first;
  std::string last;
  const dialect::ModelListFormat& format = *dialect::InfoOf(dialect).model_list;
  std::string body(format.begin);
  ForEachModel(catalog, key, health, now, [&](const Entry& entry) {
    if (first.empty()) {
      first = entry.id;
    } else {
      body += ',';
    }
    last = entry.id;
    format.append_model(entry, body);
  });
  body += ']';
  format.append_paging(first, last, body);
  return body + '}';
}

std::string FindModel(const model::Catalog& catalog, const model::AuthKey& key, health::Health& health, Instant now,
                      model::Dialect dialect, std::string_view wanted) {
  std::string body;
  ForEachModel(catalog, key, health, now, [&](const Entry& entry) {
    const bool qualified = wanted.size() > entry.owner.size() && wanted.starts_with(entry.owner) &&
                           wanted[entry.owner.size()] == '/' && wanted.substr(entry.owner.size() + 1) == entry.id;
    if (body.empty() && (entry.id == wanted || qualified)) {
      dialect::InfoOf(dialect).model_list->append_model(entry, body);
    }
  });
  return body;
}

}  // namespace aurora::listing
