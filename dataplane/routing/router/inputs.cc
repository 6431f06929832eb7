#include "dataplane/routing/router/inputs.h"

#include <algorithm>
#include <array>
#include <memory>
#include <span>

#include "dataplane/base/types/facts.h"
#include "shared/base/request_features.h"
#include "shared/provider/inputs.h"

namespace aurora::routing {
namespace {

bool LacksAnyInput(const provider::Capabilities& capabilities, const model::Facts* facts, uint8_t media) {
  const auto modalities = facts == nullptr ? std::span<const std::string>() : facts->input_modalities;
  return std::ranges::any_of(std::array{kHasImage, kHasPdf, kHasAudio, kHasVideo}, [&](uint8_t medium) {
    return (media & medium) != 0 && provider::TakesInput(capabilities, modalities, medium) == false;
  });
}

bool IsKnownUnable(const model::Catalog& catalog, const Candidate& candidate, std::string_view asked, uint8_t media) {
  if (candidate.model != kNoModel) {
    const model::Model& listed = catalog.models[candidate.model];
    return LacksAnyInput(listed.capabilities, listed.facts.get(), media);
  }

  const model::Provider& provider = catalog.providers[candidate.provider];
  const std::string_view name = UpstreamName(catalog, candidate, asked);
  const std::shared_ptr<const model::Facts> facts =
      catalog.facts == nullptr ? nullptr : catalog.facts->Find(provider, name);
  return LacksAnyInput(
      provider::CapabilitiesOf(provider.type, name, {.provider_overrides = provider.capability_overrides}), facts.get(),
      media);
}

}  // namespace

bool DropUnableTargets(const model::Catalog& catalog, std::string_view asked, uint8_t media, Route& route) {
  Route able = route;
  able.count = 0;
  for (const Candidate& candidate : std::span(route.candidates).first(route.count)) {
    if (!IsKnownUnable(catalog, candidate, asked, media)) {
      able.candidates[able.count++] = candidate;
    }
  }

  if (able.count == route.count || able.count == 0 || able.RoleAt(0) != model::TargetRole::kRegular) {
    return false;
  }
  route = able;
  return true;
}

}  // namespace aurora::routing
