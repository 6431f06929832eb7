// Access: which providers and models a key may use. A request must pass the rules of its key, those of every team at or
// above the key's path, and the model overrides.
// Thread: pure. Bounds: linear in the lists of one key and its teams.
// An entry is "model", "provider/model" or "provider/" (all models of a provider); a trailing '*' matches by prefix. An
// absent list allows everything, an empty list nothing. Denied entries take precedence over allowed ones.
#pragma once

#include <string_view>

#include "dataplane/base/types/snapshot.h"

namespace aurora::policy {

// What a request wants to use. `asked`: the name in the request if it is an alias, otherwise "".
struct Target {
  std::string_view provider;
  std::string_view model;
  std::string_view asked;
};

bool EntryMatches(std::string_view entry, std::string_view provider, std::string_view model);
// True for the path itself and everything below it: "/team" covers "/team/a", not "/teams".
bool PathCovers(std::string_view prefix, std::string_view path);

bool ProviderAllowed(const model::AuthKey& key, const model::Catalog& catalog, std::string_view provider);
// Checks only the allowed and denied lists, against the names as they are written.
bool ModelAllowed(const model::AuthKey& key, const model::Catalog& catalog, const Target& target);
// Returns true if the model is denied under this or any other of its names (docs/reference/keys.md#model-names).
bool ModelDenied(const model::AuthKey& key, const model::Catalog& catalog, const Target& target);
// Checks the overrides that apply to the key's user path.
bool OverridesAllow(const model::Catalog& catalog, std::string_view user_path, const Target& target);
// The selector of the override that keeps the path from the target; "": none does.
std::string_view DenyingOverride(const model::Catalog& catalog, std::string_view user_path, const Target& target);
// Checks all of the above.
bool MayUse(const model::AuthKey& key, const model::Catalog& catalog, const Target& target);

// Which rule says no, as the end of a sentence about the key; "": none does. It is valid as long as the catalog.
std::string_view WhyNot(const model::AuthKey& key, const model::Catalog& catalog, const Target& target);

// True if the key or one of its teams has denied models.
bool DeniesModels(const model::AuthKey& key, const model::Catalog& catalog);
// True if the decision depends on the model: the key or a team has model lists, or an override rejects the key.
bool RulesNeedModel(const model::AuthKey& key, const model::Catalog& catalog);

// Fills in overrides_by_family. Call it when the catalog has all its models and overrides.
void IndexOverrides(model::Catalog& catalog);

}  // namespace aurora::policy
