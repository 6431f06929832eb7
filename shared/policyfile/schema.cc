#include "shared/policyfile/schema.h"

#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "aurora/v1/policy.pb.h"
#include "shared/base/status.h"
#include "shared/config/file/short_form.h"
#include "shared/config/registry.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/schema.h"
#include "shared/schema/kinds.h"

namespace aurora::policyfile {
namespace {

using Schema = nlohmann::ordered_json;

Schema DocumentSchema(protojson::Schemas& schemas) {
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

// A section may be empty, because all its lines are commented out.
Schema SectionSchema() {
  return {
      {"type", Schema::array({"object", "null"})}, {"properties", Schema::object()}, {"additionalProperties", false}};
}

// Returns the schema of one entry of the short form, with the shorthands of shared/config/file/short_form.cc.
Schema EntrySchema(protojson::Schemas& schemas, std::string_view kind) {
  Schema entry = schemas.Object(*TypeOfKind(kind), protojson::Use::kInput);
  entry["type"] = Schema::array({"object", "null"});
  Schema& fields = entry["properties"];
  const Schema team = {{"type", Schema::array({"string", "integer"})}, {"description", "The name of its team"}};

  if (kind == schema::kProvider) {
    fields["api_key"] = {{"type", "string"}, {"description", "env:NAME or file:PATH"}};
  } else if (kind == schema::kAuthKey || kind == schema::kGuardrail) {
    fields["team"] = team;
  } else if (kind == schema::kAlias) {
    const Schema models = {{"type", Schema::array({"array", "string"})},
                           {"items", {{"type", "string"}}},
                           {"description", "Models in the order of fallback"}};
    const Schema targets = {{"anyOf", Schema::array({models, fields["targets"]})}};
    fields["targets"] = targets;

    Schema rule = schemas.Object(*v1::AliasRule::descriptor(), protojson::Use::kInput);
    rule["properties"]["targets"] = targets;
    rule["properties"]["team"] = team;
    fields["rules"]["items"] = std::move(rule);
    return {{"anyOf", Schema::array({targets, entry})}};
  }
  return entry;
}

Schema ShortFormSchema(protojson::Schemas& schemas) {
  Schema policy = SectionSchema();
  for (const schema::KindInfo& info : schema::kKindTable) {
    if (schema::IsInFiles(info)) {
      policy["properties"][config::SectionOfKind(info.names.kind)] = {
          {"type", Schema::array({"object", "null"})},
          {"description", "The entities of the kind " + std::string(info.names.kind) + ", by name"},
          {"additionalProperties", EntrySchema(schemas, info.names.kind)}};
    }
  }
  return policy;
}

// Any setting may also be written as text, as in its variable.
Schema ValueSchema(const config::Rule& rule, std::string_view meaning) {
  Schema value = {{"description", meaning}};
  switch (rule.kind) {
    case config::Kind::kBool:
      value["type"] = Schema::array({"boolean", "string", "integer"});
      break;
    case config::Kind::kEnum:
      value["enum"] = std::vector<std::string>(absl::StrSplit(Absl(rule.allowed), '|'));
      // YAML reads choices such as false and off as booleans.
      if (rule.allowed.find("false") != std::string_view::npos || rule.allowed.find("off") != std::string_view::npos) {
        value["enum"].insert(value["enum"].end(), {true, false});
      }
      break;
    case config::Kind::kStrings:
    case config::Kind::kSecretList:
      value["type"] = Schema::array({"array", "string"});
      break;
    case config::Kind::kHostPort:
      value["type"] = "string";
      break;
    default:
      value["type"] = Schema::array({"string", "number"});
  }
  return value;
}

// Adds a key such as "tls.cert" both under that name and in nested sections.
void AddKey(std::string_view key, const Schema& value, Schema& section) {
  section["properties"][std::string(key)] = value;
  if (const size_t dot = key.find('.'); dot != std::string_view::npos) {
    Schema& inner = section["properties"][std::string(key.substr(0, dot))];
    if (inner.is_null()) {
      inner = SectionSchema();
    }
    AddKey(key.substr(dot + 1), value, inner);
  }
}

template <class Setting>
void AddSettings(std::span<const Setting> settings, Schema& section) {
  for (const Setting& setting : settings) {
    AddKey(setting.key, ValueSchema(setting.rule, setting.meaning.text), section);
    if (config::IsSecret(setting.rule.kind)) {
      const Schema path = {{"type", "string"}, {"description", "The file that holds " + std::string(setting.key)}};
      AddKey(std::string(setting.key) + "_file", path, section);
    }
  }
}

// Lets the URLs, regions and numbers in a schema of policy be {env: NAME, default: VALUE}. `name`: that of the field.
void AllowVariables(std::string_view name, Schema& schema) {
  if (!schema.is_structured()) {
    return;
  }
  for (const auto& [key, inner] : schema.items()) {
    AllowVariables(key == "items" ? name : key, inner);
  }

  const auto type = schema.find("type");
  if (type == schema.end() || !type->is_array() || type->empty()) {
    return;
  }
  const bool is_place = name.ends_with("url") || name.ends_with("region") || name.ends_with("regions");
  if (type->front() == "integer" || type->front() == "number" || (is_place && type->front() == "string")) {
    type->push_back("object");
    schema["properties"] = {{"env", {{"type", "string"}}},
                            {"default", {{"type", Schema::array({"string", "number"})}}}};
    schema["required"] = Schema::array({"env"});
    schema["additionalProperties"] = false;
  }
}

Schema WithVariables(Schema schema) {
  AllowVariables("", schema);
  return schema;
}

}  // namespace

nlohmann::ordered_json SettingsFileSchema() {
  protojson::Schemas schemas("#/$defs/");
  Schema file = {{"$schema", "https://json-schema.org/draft/2020-12/schema"}, {"title", "Aurora settings file"}};
  file.update(SectionSchema());
  AddSettings(config::Settings(), file);

  Schema provider = SectionSchema();
  AddSettings(config::ProviderSettings(), provider);
  file["properties"]["providers"] = {{"type", Schema::array({"object", "null"})},
                                     {"description", "Providers of this node alone; `policy` has those of the cluster"},
                                     {"additionalProperties", std::move(provider)}};

  file["properties"]["policy"] = {{"if", {{"type", "array"}}},
                                  {"then", {{"items", schemas.Define("Document", DocumentSchema(schemas))}}},
                                  {"else", WithVariables(ShortFormSchema(schemas))}};
  file["$defs"] = WithVariables(schemas.definitions());
  return file;
}

nlohmann::ordered_json FileSchema() {
  protojson::Schemas schemas("#/$defs/");
  const nlohmann::ordered_json document = schemas.Define("Document", DocumentSchema(schemas));
  return {{"$schema", "https://json-schema.org/draft/2020-12/schema"},
          {"title", "Aurora policy file"},
          {"if", {{"type", "array"}}},
          {"then", {{"items", document}}},
          {"else", document},
          {"$defs", WithVariables(schemas.definitions())}};
}

}  // namespace aurora::policyfile
