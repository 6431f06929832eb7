// Finds the deployments that clients cannot call as they did at LiteLLM. Aurora's router decides that.
#include <algorithm>

#include "shared/catalog/catalog.h"
#include "shared/litellm/draft.h"

namespace aurora::litellm {
namespace {

struct ModeRoute {
  std::string_view mode;  // LiteLLM's
  std::string_view path;
  std::string_view output = {};  // the modality that only such a model has
};

constexpr std::string_view kChatPath = "/v1/chat/completions";
constexpr ModeRoute kModeRoutes[] = {
    {"chat", kChatPath, "text"},
    {"responses", kChatPath},
    {"batch", kChatPath},
    {"completion", "/v1/completions"},
    {"embedding", "/v1/embeddings", "embedding"},
    {"moderation", "/v1/moderations"},
    {"rerank", "/v1/rerank"},
    {"image_generation", "/v1/images/generations", "image"},
    {"image_edit", "/v1/images/edits"},
    {"audio_speech", "/v1/audio/speech", "audio"},
    {"audio_transcription", "/v1/audio/transcriptions"},
    {"ocr", "/v1/ocr"},
    {"video_generation", "/v1/videos", "video"},
    {"realtime", "/v1/realtime"},
};

// Most configurations leave the mode to LiteLLM's price list, as this function leaves it to the catalog.
std::string_view ModeInCatalog(const Deployment& d) {
  for (const catalog::Place& place : catalog::PlacesOf("", provider::InfoOf(d.service->type).name, d.model)) {
    const v1::CatalogModel listed = catalog::BuiltInModel(place.service, place.model).value_or(v1::CatalogModel());
    for (const ModeRoute& route : kModeRoutes) {
      if (std::ranges::contains(listed.output_modalities(), route.output)) {
        return route.mode;
      }
    }
  }
  return "chat";
}

}  // namespace

void NoteIfUnserved(const Deployment& d, const Draft& draft) {
  const std::optional<std::string> written = d.entry["model_info"]["mode"].Text();
  if (d.wildcard) {
    return;
  }
  const std::string mode = written.has_value() ? *written : std::string(ModeInCatalog(d));
  const auto* const route = std::ranges::find(kModeRoutes, std::string_view(mode), &ModeRoute::mode);
  const bool has_route = route != std::end(kModeRoutes);

  if (has_route && !draft.router_serves) {
    if (provider::InfoOf(d.service->type).dialect != provider::Dialect::kOpenAi && route->path != kChatPath) {
      d.entry.Say(Severity::kInfo, "is called at " + std::string(route->path) +
                                       "; aurora-ctl import litellm also checks whether that route serves it");
    }
  } else if (!has_route || !draft.router_serves(d.service->type, route->path, d.model)) {
    const std::string where = has_route ? "at " + std::string(route->path) : "through OpenAI's routes";
    d.entry.Say(Severity::kChanged,
                "cannot be called " + where + ", so clients need the provider's own API under /p/PROVIDER/");
  }
}

}  // namespace aurora::litellm
