// Removes the targets of an alias that are known not to take a request's images, documents, audio or video.
// Source: docs/reference/capabilities.md#images-documents-audio-and-video. Thread: pure.
// Always: a regular target remains. If none takes the request, the route stays as it is, and the provider decides.
#pragma once

#include <cstdint>
#include <string_view>

#include "dataplane/routing/router/route.h"

namespace aurora::routing {

// `media` has bits such as kHasImage. Returns true if a target was removed.
bool DropUnableTargets(const model::Catalog& catalog, std::string_view asked, uint8_t media, Route& route);

}  // namespace aurora::routing
