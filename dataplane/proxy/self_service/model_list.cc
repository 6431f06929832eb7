#include "dataplane/proxy/self_service/model_list.h"

#include "shared/http/url.h"

namespace aurora::exchange {

admission::Rejected DescribeModels(const listing::Lister& lister, model::Dialect dialect, std::string_view path,
                                   memory::Arena& arena, std::string& body) {
  constexpr std::string_view kModels = "/models";
  const std::string_view segment = path.substr(path.find(kModels) + kModels.size());  // "", or "/" and a name
  // Clients encode the name as one path segment: "openai%2Fgpt-4o". A name that cannot be decoded matches no model.
  std::string name;
  if (segment.size() > 1 && !http::PercentDecode(segment.substr(1), name)) {
    name = segment.substr(1);
  }
  body = name.empty() ? listing::ListModels(lister, dialect) : listing::FindModel(lister, dialect, name);
  if (body.empty()) {
    const std::string_view message = arena.Join({"There is no model '", name.substr(0, 128), "' for this key."});
    return admission::ClientError(404, "model_not_found", message, "model");
  }
  return std::nullopt;
}

}  // namespace aurora::exchange
