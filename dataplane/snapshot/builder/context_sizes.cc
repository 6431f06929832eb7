#include "dataplane/snapshot/builder/context_sizes.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "dataplane/snapshot/builder/listed_model.h"
#include "shared/json/parse.h"

namespace aurora::snapshot {
namespace {

// These routes stand beside the API's version path. Returns null after an error.
nlohmann::json GetBesideApi(model::Provider server, std::string_view path, const Via* via) {
  if (server.base_path.ends_with("/v1")) {
    server.base_path.resize(server.base_path.size() - 3);
  }
  const absl::StatusOr<std::string> body = Get(server, path, via);
  const nlohmann::json parsed = ParseJson(body.value_or(""));
  return parsed.is_object() ? parsed : nlohmann::json();
}

// Ollama knows the size only while a model is loaded.
void AddSizesOfOllama(const nlohmann::json& loaded, std::span<DiscoveredModel> models) {
  for (const nlohmann::json& entry : MemberOrNull(loaded, "models")) {
    for (DiscoveredModel& model : models) {
      if (MemberOrNull(entry, "model") == model.id) {
        model.context_window = TokensIn(entry, "context_length");
      }
    }
  }
}

}  // namespace

void AddContextSizes(const model::Provider& provider, const Via* via, std::span<DiscoveredModel> models) {
  if (models.empty() || std::ranges::any_of(models, &DiscoveredModel::context_window)) {
    return;
  }

  // llama.cpp and TGI serve one model, unless the former is a router, whose /props has no size.
  DiscoveredModel& first = models.front();
  if (first.owner == "library") {
    AddSizesOfOllama(GetBesideApi(provider, "/api/ps", via), models);
  } else if (first.owner == "llamacpp" && models.size() == 1) {
    const nlohmann::json props = GetBesideApi(provider, "/props", via);
    first.context_window = TokensIn(MemberOrNull(props, "default_generation_settings"), "n_ctx");
  } else if (first.owner == first.id && models.size() == 1) {
    first.context_window = TokensIn(GetBesideApi(provider, "/info", via), "max_total_tokens");
  }
}

}  // namespace aurora::snapshot
