#include "dataplane/proxy/exchange/request/model_list.h"

#include <string>

#include "dataplane/base/memory/arena.h"
#include "dataplane/routing/router/models.h"
#include "shared/http/url.h"

namespace aurora::exchange {

admission::Rejected ListModels(const Context& context, const admission::Admission& admitted, std::string_view path,
                               model::Dialect dialect, std::string_view& body) {
  constexpr std::string_view kModels = "/models";
  memory::Arena& arena = *context.arena;
  const listing::Lister lister{admitted.catalog(), admitted.key(), *context.health, context.now,
                               context.unix_us / 1'000'000};
  const std::string_view segment = path.substr(path.find(kModels) + kModels.size());  // "", or "/" and a name
  if (segment.size() <= 1) {
    body = arena.Copy(listing::ListModels(lister, dialect));
    return std::nullopt;
  }
  // Clients encode the name as one path segment: "openai%2Fgpt-4o". A name that cannot be decoded matches no model.
  std::string name;
  if (!http::PercentDecode(segment.substr(1), name)) {
    name = segment.substr(1);
  }
  body = arena.Copy(listing::FindModel(lister, dialect, name));
  if (body.empty()) {
    return admission::ClientError(
        404, "model_not_found",
        arena.Join({"There is no model '", std::string_view(name).substr(0, 128), "' for this key."}), "model");
  }
  return std::nullopt;
}

}  // namespace aurora::exchange
