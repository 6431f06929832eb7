#include "shared/catalog/catalog.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/time/time.h"
#include "shared/base/status.h"
#include "shared/protojson/protojson.h"
#include "shared/provider/inference_profile.h"
#include "shared/provider/types.h"

extern "C" {
extern const char aurora_catalog_text[];
extern const char aurora_catalog_text_end[];
}

namespace aurora::catalog {
namespace {

// The makers of models whose names nobody else gives to a model of his own, and how other services call them.
constexpr std::string_view kMakers[] = {"openai", "anthropic", "gemini", "mistral", "xai", "deepseek", "cohere"};
constexpr std::pair<std::string_view, std::string_view> kOtherNames[] = {
    {"google", "gemini"}, {"x-ai", "xai"}, {"mistralai", "mistral"}};

// Models on the operator's own machines: what others charge for a model of that name does not concern them.
bool IsLocal(std::string_view type) {
  const std::optional<provider::Type> known = provider::TypeFromName(type);
  return known.has_value() && provider::InfoOf(*known).self_hosted;
}

// Without the version at its end: "gpt-4o-2024-08-06", "claude-sonnet-4-5-20250929".
std::string Undated(const std::string& name) {
  for (const std::string_view shape : {"-0000-00-00", "-00000000"}) {
    const auto fits = [](char wanted, char c) { return wanted == '0' ? c >= '0' && c <= '9' : c == wanted; };
    if (name.size() > shape.size() && std::equal(shape.rbegin(), shape.rend(), name.rbegin(), fits)) {
      return name.substr(0, name.size() - shape.size());
    }
  }
  return name;
}

// The name, then those of the models that it is a form of. Each is more general than the one before.
std::vector<std::string> NamesOf(std::string_view model) {
  std::vector<std::string> names = {std::string(model)};
  const auto then = [&names](std::string name) {
    if (name != names.back()) {
      names.push_back(std::move(name));
    }
  };
  if (model.starts_with("arn:") || model.starts_with("models/") || model.find("/models/") != std::string_view::npos) {
    then(std::string(model.substr(model.rfind('/') + 1)));
  }
  if (model.starts_with("ft:")) {  // "ft:BASE:ORGANIZATION:SUFFIX:ID"; tuned models have prices of their own
    then(std::string(model.substr(0, model.find(':', 3))));
    then(names.back().substr(3));
  }
  then(std::string(provider::WithoutArea(names.back())));
  if (const size_t at = names.back().find('@'); at != std::string::npos && at > 0) {  // Vertex AI's versions
    const std::string base = names.back().substr(0, at);
    then(base + "-" + names.back().substr(at + 1));
    then(base);
  }
  then(Undated(names.back()));
  return names;
}

// The line of each service: {"kind":"Catalog","name":"openai","spec":{...}}
const std::map<std::string_view, std::string_view>& Lines() {
  static const std::map<std::string_view, std::string_view> kLines = [] {
    constexpr std::string_view kName = "\"name\":\"";
    std::map<std::string_view, std::string_view> lines;
    // NOLINTNEXTLINE(clang-analyzer-security.PointerSub): The assembler puts both labels around one block.
    std::string_view rest(aurora_catalog_text, static_cast<size_t>(aurora_catalog_text_end - aurora_catalog_text));
    while (!rest.empty()) {
      const std::string_view line = rest.substr(0, rest.find('\n'));
      rest.remove_prefix(std::min(line.size() + 1, rest.size()));
      if (const size_t at = line.find(kName); at != std::string_view::npos) {
        const std::string_view name = line.substr(at + kName.size());
        lines.emplace(name.substr(0, name.find('"')), line);
      }
    }
    return lines;
  }();
  return kLines;
}

}  // namespace

const std::vector<std::string_view>& Services() {
  static const std::vector<std::string_view> kServices = [] {
    std::vector<std::string_view> names;
    for (const auto& [name, line] : Lines()) {
      names.push_back(name);
    }
    return names;
  }();
  return kServices;
}

absl::StatusOr<v1::CatalogSpec> BuiltIn(std::string_view service) {
  constexpr std::string_view kSpec = "\"spec\":";
  const auto line = Lines().find(service);
  if (line == Lines().end()) {
    return NotFound("the model catalog has no service " + std::string(service));
  }
  std::string_view spec = line->second;
  spec.remove_prefix(std::min(spec.find(kSpec) + kSpec.size(), spec.size()));
  spec.remove_suffix(spec.empty() ? 0 : 1);  // the brace of the line
  v1::CatalogSpec out;
  AURORA_RETURN_IF_ERROR(protojson::FromJsonText(spec, &out).status());
  out.set_name(std::string(service));
  return out;
}

std::optional<v1::CatalogModel> BuiltInModel(std::string_view service, std::string_view id) {
  const auto line = Lines().find(service);
  const size_t begin =
      line == Lines().end() ? std::string_view::npos : line->second.find("{\"id\":\"" + std::string(id) + "\",");
  if (begin == std::string_view::npos) {
    return std::nullopt;
  }

  // Only models have an id, and the last one is followed by "]}}".
  const size_t end = std::min(line->second.find(",{\"id\":", begin), line->second.rfind(']'));
  v1::CatalogModel model;
  if (!protojson::FromJsonText(line->second.substr(begin, end - begin), &model).ok() || model.id() != id) {
    return std::nullopt;
  }
  return model;
}

void AddOmittedFields(const v1::CatalogModel& built_in, v1::CatalogModel& stored) {
  std::vector<const google::protobuf::FieldDescriptor*> stated;
  v1::CatalogModel::GetReflection()->ListFields(stored, &stated);
  v1::CatalogModel omitted = built_in;
  for (const google::protobuf::FieldDescriptor* field : stated) {
    v1::CatalogModel::GetReflection()->ClearField(&omitted, field);
  }
  stored.MergeFrom(omitted);
}

void AddBuiltIn(std::string_view service, v1::CatalogSpec& stored) {
  std::map<std::string, int> positions;
  for (int i = 0; i < stored.models_size(); ++i) {
    positions.emplace(stored.models(i).id(), i);
  }
  v1::CatalogSpec built_in = BuiltIn(service).value_or(v1::CatalogSpec());
  for (v1::CatalogModel& model : *built_in.mutable_models()) {
    if (const auto own = positions.find(model.id()); own != positions.end()) {
      AddOmittedFields(model, *stored.mutable_models(own->second));
    } else {
      *stored.add_models() = std::move(model);
    }
  }
}

const v1::PricingSpec* PriceAt(const v1::CatalogModel& model, int64_t unix_s) {
  const v1::PricingSpec* found = nullptr;
  for (const v1::PricingSpec& price : model.prices()) {
    found = price.effective_from().seconds() <= unix_s ? &price : found;
  }
  return found;
}

// "litellm 1.117.1 of 2027-01-08: …", or without the version.
int64_t DateOfSource(std::string_view source) {
  constexpr std::string_view kBefore = " of ";
  constexpr size_t kDateBytes = 10;
  const size_t at = source.find(kBefore);
  absl::Time day;
  const bool dated =
      source.starts_with("litellm ") && at != std::string_view::npos &&
      absl::ParseTime("%Y-%m-%d", Absl(source.substr(at + kBefore.size(), kDateBytes)), &day, /*err=*/nullptr);
  return dated ? absl::ToUnixSeconds(day) : 0;
}

std::string_view SourceOfBuiltIn() {
  constexpr std::string_view kSource = "\"source\":\"";
  const std::string_view line = Lines().begin()->second;
  const std::string_view rest = line.substr(line.find(kSource) + kSource.size());
  return rest.substr(0, rest.find('"'));
}

std::vector<Place> PlacesOf(std::string_view provider, std::string_view type, std::string_view model) {
  std::vector<Place> places;
  const auto add = [&places](std::string_view service, std::string_view name) {
    const bool known = std::any_of(places.begin(), places.end(),
                                   [&](const Place& place) { return place.service == service && place.model == name; });
    if (!known && !service.empty()) {
      places.push_back({std::string(service), std::string(name)});
    }
  };
  if (IsLocal(type)) {
    add(provider, model);
    add(type, model);
    return places;
  }
  for (const std::string& name : NamesOf(model)) {
    add(provider, name);
    add(type, name);
    const size_t slash = name.find('/');
    std::string_view maker = std::string_view(name).substr(0, slash == std::string_view::npos ? 0 : slash);
    for (const auto& [theirs, ours] : kOtherNames) {
      maker = maker == theirs ? ours : maker;
    }
    if (std::find(std::begin(kMakers), std::end(kMakers), maker) != std::end(kMakers)) {
      add(maker, std::string_view(name).substr(slash + 1));
    }
    for (const std::string_view service : kMakers) {
      add(service, name);
    }
  }
  return places;
}

}  // namespace aurora::catalog
