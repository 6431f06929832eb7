#include "shared/policyfile/schema.h"

#include <string>
#include <utility>

#include "shared/policyfile/form.h"
#include "shared/protojson/schema.h"
#include "shared/schema/kinds.h"

namespace aurora::policyfile {
namespace {

nlohmann::ordered_json DocumentSchema(protojson::Schemas& schemas) {
  using Schema = nlohmann::ordered_json;
  Schema kinds = Schema::array();
  Schema specs = Schema::array();
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (!schema::IsInFiles(info)) {
      continue;
    }
    const schema::DocumentName& name = info.document_name;
    const Schema of_kind = {
        {"name", {{"description", "The entity's " + std::string(name.first).append(name.between).append(name.second)}}},
        {"spec", schemas.Ref(*TypeOfKind(info.names.kind), protojson::Use::kInput)}};
    const Schema is_kind = {{"properties", {{"kind", {{"const", info.names.kind}}}}},
                            {"required", Schema::array({"kind"})}};
    kinds.push_back(info.names.kind);
    specs.push_back({{"if", is_kind}, {"then", {{"properties", of_kind}}}});
  }
  const Schema properties = {{"kind", {{"type", "string"}, {"enum", std::move(kinds)}}},
                             {"name", {{"type", Schema::array({"string", "integer"})}}},
                             {"spec", {{"type", "object"}}}};
  return {{"type", "object"},
          {"properties", properties},
          {"required", Schema::array({"kind", "name", "spec"})},
          {"additionalProperties", false},
          {"allOf", std::move(specs)}};
}

}  // namespace

nlohmann::ordered_json FileSchema() {
  protojson::Schemas schemas("#/$defs/");
  const nlohmann::ordered_json document = schemas.Define("Document", DocumentSchema(schemas));
  return {{"$schema", "https://json-schema.org/draft/2020-12/schema"},
          {"title", "Aurora policy file"},
          {"if", {{"type", "array"}}},
          {"then", {{"items", document}}},
          {"else", document},
          {"$defs", schemas.definitions()}};
}

}  // namespace aurora::policyfile
