// What the model catalog says of a model.
#include <string>
#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/catalog_lookup.h"

namespace aurora::admin {

void PolicyCalls::Handle(const Caller&, const v1::GetCatalogModelRequest& r, Reply<v1::GetCatalogModelResponse> reply) {
  using Response = v1::GetCatalogModelResponse;
  if (r.name().empty()) {
    reply(InvalidArgument("name: is required, such as gpt-4o or openai/gpt-4o"));
    return;
  }
  ReplyFromStore<Response>(
      *deps_.store, std::move(reply),
      [name = r.name(), &config = *deps_.config](store::Reader& reader, Response* out) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(const CatalogLookup lookup, CatalogLookup::Read(reader, config.providers));
        for (v1::CatalogMatch& match : lookup.Named(name)) {
          *out->add_matches() = std::move(match);
        }
        return out->matches_size() > 0 ? absl::OkStatus()
                                       : NotFound("the model catalog does not have " + name.substr(0, 128));
      });
}

}  // namespace aurora::admin
