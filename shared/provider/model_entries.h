// Which models the entries of deny lists, overrides and model budgets name (docs/reference/keys.md#model-names).
// An entry is "model", "provider/model" or "provider/", and a trailing '*' matches by prefix.
// Thread: stateless. Bounds: linear in the entries and the names.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "shared/provider/model_names.h"

namespace aurora::provider {

// Returns true if the entry names this model of `provider` under any of its names. `is_provider` is asked whether the
// text before the entry's first slash is another provider, as in "openai/gpt-4o", or a part of the model's name.
bool NamesModel(std::string_view entry, std::string_view provider, const ModelName& model,
                absl::FunctionRef<bool(std::string_view)> is_provider);

// As NamesModel, for callers that count usage. Their result must not depend on the providers that exist today, so the
// text before a slash is always a provider.
bool AnyNamesModel(std::span<const std::string> entries, std::string_view provider, std::string_view model);

struct StoredModel {
  std::string provider;
  std::string id;
  std::string upstream_id;
  std::string base_model;
};

// Returns further entries for the stored Models that `entries` name, such as the Azure deployments of a model.
std::vector<std::string> EntriesOfStoredModels(std::span<const std::string> entries,
                                               std::span<const StoredModel> stored);

// An entry without a '*' can name a model only if the two have one of these hashes in common, so they serve as an
// index.
std::array<uint64_t, 2> FamiliesOf(std::string_view name);

}  // namespace aurora::provider
