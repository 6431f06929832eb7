// What the model catalog says of a model: the stored lists, and for other services those that come with the programs.
#include <set>
#include <string>
#include <vector>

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

absl::Status FindModel(const std::vector<v1::CatalogSpec>& stored, const std::string& name,
                       v1::GetCatalogModelResponse* out) {
  std::set<std::string, std::less<>> replaced;
  for (const v1::CatalogSpec& spec : stored) {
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
  return absl::OkStatus();
}

// For PROVIDER/MODEL, the entry by which the data plane prices it. `type`: of a provider from the settings; else 0.
absl::Status FindAtProvider(store::Reader& reader, const std::vector<v1::CatalogSpec>& stored, std::string_view name,
                            int type, v1::GetCatalogModelResponse* out) {
  const std::string_view owner = name.substr(0, name.find('/'));
  if (const auto entry = reader.Get(schema::kProvider, owner); type == 0 && entry.ok() && entry->resolved.has_value()) {
    AURORA_ASSIGN_OR_RETURN(const auto spec, DecodeStored<v1::ProviderSpec>(*entry->resolved));
    type = spec.type();
  }
  if (owner == name || !provider::Known(type)) {
    return absl::OkStatus();
  }
  const std::string_view type_name = provider::InfoOf(static_cast<provider::Type>(type)).name;
  for (const catalog::Place& place : catalog::PlacesOf(owner, type_name, name.substr(owner.size() + 1))) {
    v1::GetCatalogModelResponse found;
    AURORA_RETURN_IF_ERROR(FindModel(stored, place.service + "/" + place.model, &found));
    for (const v1::CatalogMatch& match : found.matches()) {
      if (match.service() == place.service) {
        *out->add_matches() = match;
        return absl::OkStatus();
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

void PolicyCalls::Handle(const Caller&, const v1::GetCatalogModelRequest& r, Reply<v1::GetCatalogModelResponse> reply) {
  using Response = v1::GetCatalogModelResponse;
  if (r.name().empty()) {
    reply(InvalidArgument("name: is required, such as gpt-4o or openai/gpt-4o"));
    return;
  }
  int type = 0;
  for (const config::ProviderConfig& one : deps_.config->providers) {
    type = r.name().starts_with(one.name + "/") ? static_cast<int>(one.type) : type;
  }
  ReplyFromStore<Response>(
      *deps_.store, std::move(reply), [name = r.name(), type](store::Reader& reader, Response* out) -> absl::Status {
        std::vector<v1::CatalogSpec> stored;
        AURORA_ASSIGN_OR_RETURN(const auto entries, reader.List(schema::kCatalog, "", store::kListMax));
        for (const store::Entry& entry : entries) {
          AURORA_ASSIGN_OR_RETURN(stored.emplace_back(), DecodeStored<v1::CatalogSpec>(*entry.resolved));
        }
        AURORA_RETURN_IF_ERROR(FindModel(stored, name, out));
        if (out->matches().empty()) {
          AURORA_RETURN_IF_ERROR(FindAtProvider(reader, stored, name, type, out));
        }
        return out->matches_size() > 0 ? absl::OkStatus()
                                       : NotFound("the model catalog does not have " + name.substr(0, 128));
      });
}

}  // namespace aurora::admin
