#include "shared/provider/model_entries.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "shared/base/model_pattern.h"
#include "shared/base/status.h"

namespace aurora::provider {
namespace {

// The spellings of one model differ in case, separators and the way they write numbers, but have the same letters.
uint64_t HashOfLetters(std::string_view name) {
  uint64_t hash = 0;
  for (const char c : name) {
    if (absl::ascii_isalpha(static_cast<unsigned char>(c))) {
      hash = hash * 31 + static_cast<unsigned char>(absl::ascii_tolower(static_cast<unsigned char>(c)));
    }
  }
  return hash;
}

}  // namespace

bool NamesModel(std::string_view entry, std::string_view provider, const ModelName& model,
                absl::FunctionRef<bool(std::string_view)> is_provider) {
  const size_t slash = entry.find('/');
  if (slash == std::string_view::npos) {
    return CoversModel(entry, model);
  }
  const std::string_view first = entry.substr(0, slash);
  if (absl::EqualsIgnoreCase(Absl(first), Absl(provider))) {
    return slash + 1 == entry.size() || CoversModel(entry.substr(slash + 1), model);
  }

  // "openai/gpt-4o" does not name the model at other providers, except where it has just that name.
  const bool has_that_name = absl::StartsWithIgnoreCase(Absl(model.whole), Absl(entry.substr(0, slash + 1)));
  return (has_that_name || !is_provider(first)) && CoversModel(entry, model);
}

bool AnyNamesModel(std::span<const std::string> entries, std::string_view provider, std::string_view model) {
  if (entries.empty()) {
    return false;
  }
  const ModelName name = SplitModelName(model);
  return std::ranges::any_of(entries, [&](std::string_view entry) {
    return ModelMatches(entry, provider, model) ||
           NamesModel(entry, provider, name, [](std::string_view /*first*/) { return true; });
  });
}

std::vector<std::string> EntriesOfStoredModels(std::span<const std::string> entries,
                                               std::span<const StoredModel> stored) {
  std::vector<std::string> further;
  for (const StoredModel& model : stored) {
    const auto named = [&](const std::string& name) {
      return !name.empty() && AnyNamesModel(entries, model.provider, name);
    };
    if (!named(model.id) && !named(model.upstream_id) && !named(model.base_model)) {
      continue;
    }

    // A request through /p/ uses the provider's name of the model.
    for (const std::string* const name : {&model.id, &model.upstream_id}) {
      if (!name->empty() && !named(*name)) {
        further.push_back(model.provider + "/" + *name);
      }
    }
  }
  return further;
}

std::array<uint64_t, 2> FamiliesOf(std::string_view name) {
  const ModelName parts = SplitModelName(name);
  return {HashOfLetters(parts.base), HashOfLetters(parts.without_vendor)};
}

}  // namespace aurora::provider
