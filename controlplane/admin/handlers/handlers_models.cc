// What the model catalog says of a model: the stored lists, and for other services those that come with the programs.
#include <set>
#include <string>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "shared/catalog/catalog.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kMatchesMax = 100;

// `name`: a model, or service/model.
void AddMatches(const std::string& name, const v1::CatalogSpec& spec, bool stored, v1::GetCatalogModelResponse* out) {
  const bool qualified = name.starts_with(spec.name() + "/");
  for (const v1::CatalogModel& model : spec.models()) {
    if ((model.id() == name || (qualified && name.substr(spec.name().size() + 1) == model.id())) &&
        out->matches_size() < kMatchesMax) {
      v1::CatalogMatch* match = out->add_matches();
      match->set_service(spec.name());
      match->set_source(spec.source());
      match->set_stored(stored);
      *match->mutable_model() = model;
    }
  }
}

}  // namespace

void PolicyCalls::Handle(const Caller&, const v1::GetCatalogModelRequest& r, Reply<v1::GetCatalogModelResponse> reply) {
  using Response = v1::GetCatalogModelResponse;
  if (r.name().empty()) {
    reply(InvalidArgument("name: is required, such as gpt-4o or openai/gpt-4o"));
    return;
  }
  ReplyFromStore<Response>(
      *deps_.store, std::move(reply), [name = r.name()](store::Reader& reader, Response* out) -> absl::Status {
        std::set<std::string, std::less<>> replaced;
        AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kCatalog, "", store::kListMax));
        for (const store::Entry& entry : entries) {
          AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::CatalogSpec>(*entry.resolved));
          AddMatches(name, spec, true, out);
          replaced.insert(spec.name());
        }
        const size_t slash = name.find('/');
        for (const std::string& model : {name, name.substr(slash == std::string::npos ? name.size() : slash + 1)}) {
          for (const std::string_view service : catalog::ServicesWith(model)) {
            if (replaced.emplace(service).second) {
              AURORA_ASSIGN_OR_RETURN(const auto spec, catalog::BuiltIn(service));
              AddMatches(name, spec, false, out);
            }
          }
        }
        return out->matches_size() > 0 ? absl::OkStatus()
                                       : NotFound("the model catalog does not have " + name.substr(0, 128));
      });
}

}  // namespace aurora::admin
