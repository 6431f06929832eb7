#include "dataplane/translate/ir/schema.h"

#include <algorithm>
#include <iterator>

#include "dataplane/translate/ir/schema_merge.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kSchemaMaps[] = {"properties", "$defs", "definitions", "patternProperties"};
constexpr std::string_view kSchemaLists[] = {"anyOf", "oneOf", "allOf", "prefixItems"};
constexpr std::string_view kGeminiKeywords[] = {"$id",
                                                "$defs",
                                                "$ref",
                                                "$anchor",
                                                "type",
                                                "format",
                                                "title",
                                                "description",
                                                "enum",
                                                "items",
                                                "prefixItems",
                                                "anyOf",
                                                "oneOf",
                                                "minItems",
                                                "maxItems",
                                                "minimum",
                                                "maximum",
                                                "properties",
                                                "required",
                                                "additionalProperties",
                                                "propertyOrdering"};
constexpr std::string_view kStrictKeywords[] = {"$ref",     "$defs", "definitions", "type",   "properties",
                                                "required", "anyOf", "allOf",       "oneOf",  "enum",
                                                "const",    "title", "items",       "default"};
constexpr std::string_view kStrictFormats[] = {"date-time", "time", "date", "duration", "email",
                                               "hostname",  "uri",  "ipv4", "ipv6",     "uuid"};

// Google's older SDKs write a schema as protobuf does: a type may be its number, and a count is a string.
constexpr std::string_view kOpenApiTypes[] = {"", "string", "number", "integer", "boolean", "array", "object", "null"};
constexpr std::string_view kOpenApiCounts[] = {"minItems",  "maxItems",      "minLength",
                                               "maxLength", "minProperties", "maxProperties"};

// Returns the type of such a schema as JSON schema names it; "": it is unspecified.
std::string OpenApiTypeOf(Json type) {
  if (const std::optional<int64_t> number = type.Int()) {
    return std::string(*number >= 0 && *number < std::ssize(kOpenApiTypes) ? kOpenApiTypes[*number] : "");
  }
  std::string name(type.text() == "TYPE_UNSPECIFIED" ? "" : type.text());
  std::ranges::transform(name, name.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
  return name;
}

// Google accepts each keyword in two spellings.
std::string_view OpenApiKeywordOf(std::string_view name) {
  const auto is_same = [name](std::string_view keyword) { return SameName(name, keyword); };
  for (const std::string_view keyword : {"anyOf", "additionalProperties", "propertyOrdering"}) {
    if (is_same(keyword)) {
      return keyword;
    }
  }
  const std::string_view* const count = std::ranges::find_if(kOpenApiCounts, is_same);
  return count == std::end(kOpenApiCounts) ? name : *count;
}

bool IsObjectType(Json type) {
  return type.text() == "object" || type.text() == "OBJECT" || type.raw() == "6";
}

bool IsCountInString(Json value) {
  const std::string_view digits = value.text();
  return !digits.empty() && digits.find_first_not_of("0123456789") == std::string_view::npos &&
         (digits.size() == 1 || digits.front() != '0');
}

template <size_t N>
bool Among(const std::string_view (&list)[N], std::string_view name) {
  return std::find(std::begin(list), std::end(list), name) != std::end(list);
}

size_t CountOf(Json list) {
  size_t count = 0;
  for ([[maybe_unused]] const Json element : list) {
    ++count;
  }
  return count;
}

class SchemaWriter {
 public:
  SchemaWriter(const Schema& root, SchemaForm form, JsonWriter& writer, Losses& losses)
      : form_(form), open_api_(root.open_api), writer_(writer), losses_(losses), merger_(root.json, losses) {}

  void Write(Json schema) {
    if (!schema.is_object() || (form_ == SchemaForm::kPlain && !open_api_)) {
      writer_.Raw(schema.raw());
      return;
    }
    // Definitions that are written in place of their references nest deeper than the document does.
    if (++depth_ > kJsonDepthMax) {
      merger_.StopResolving();
    }
    // Gemini has no allOf, and closed objects cannot be combined by it.
    if (form_ != SchemaForm::kPlain && schema["allOf"]) {
      WriteMerged(schema, false);
    } else {
      WriteObject(schema);
    }
    --depth_;
  }

  void WriteObject(Json schema) {
    writer_.Object();
    std::string limits;  // for the description
    const bool nullable = open_api_ && schema["nullable"].is_true();
    const bool two_tables = form_ == SchemaForm::kGemini && schema["definitions"] && schema["$defs"];
    for (const Json member : schema) {
      if (!two_tables || (member.name() != "definitions" && member.name() != "$defs")) {
        Member(member, nullable, limits);
      }
    }
    if (two_tables) {  // Gemini knows only one name for them
      writer_.Object("$defs");
      Schemas(schema["definitions"]);
      Schemas(schema["$defs"]);
      writer_.EndObject();
    }
    Closing(schema["description"], schema["properties"] || IsObjectType(schema["type"]), limits);
    writer_.EndObject();
  }

  // `root`: the schema is that of a tool's parameters, so it becomes an object without alternatives.
  void WriteMerged(Json schema, bool root) {
    const MergedSchema merged = merger_.Merge(schema, root);
    writer_.Object();
    if (root) {
      writer_.Text("type", "object");
    }
    std::string limits;
    for (const Json keyword : merged.keywords) {
      if (!root || keyword.name() != "type") {
        Member(keyword, false, limits);
      }
    }
    const bool object = root || !merged.properties.empty();
    if (object) {
      Properties(merged);
    }
    Closing(merged.Keyword("description"), object || IsObjectType(merged.Keyword("type")), limits);
    writer_.EndObject();
  }

 private:
  std::string_view KeywordOf(Json member) const { return open_api_ ? OpenApiKeywordOf(member.name()) : member.name(); }

  void Schemas(Json by_name) {
    for (const Json schema : by_name) {
      writer_.Name(schema.name());
      Write(schema);
    }
  }

  void Properties(const MergedSchema& merged) {
    writer_.Object("properties");
    for (const MergedSchema::Property& property : merged.properties) {
      writer_.Name(property.name);
      if (property.schemas.size() == 1) {
        Write(property.schemas.front());
        continue;
      }
      writer_.Object().Array("anyOf");
      for (const Json alternative : property.schemas) {
        Write(alternative);
      }
      writer_.EndArray().EndObject();
    }
    writer_.EndObject();
    if (!merged.required.empty()) {
      writer_.Array("required");
      for (const std::string_view name : merged.required) {
        writer_.Raw(name);
      }
      writer_.EndArray();
    }
  }

  // Writes what Gemini knows under another name. False: the member is written as it is.
  bool GeminiMember(Json member) {
    constexpr std::string_view kOldReference = "#/definitions/";
    const std::string_view name = KeywordOf(member);
    if (name == "const") {
      writer_.Array("enum").Raw(member.raw()).EndArray();
    } else if (name == "definitions") {
      writer_.Name("$defs");
      Value(member, false);
    } else if (name == "$ref" && member.text().starts_with(kOldReference)) {
      writer_.Text("$ref", std::string("#/$defs/").append(member.text().substr(kOldReference.size())));
    } else if (Among(kGeminiKeywords, name)) {
      return false;
    } else if (name != "$schema" && name != "$comment") {
      losses_.Drop("schema", name);
    }
    return true;
  }

  void Member(Json member, bool nullable, std::string& limits) {
    const std::string_view name = KeywordOf(member);
    if (open_api_ && (name == "example" || name == "propertyOrdering")) {
      losses_.Drop("schema", name);
      return;
    }
    if (open_api_ && name == "type" && !member.is_array() && OpenApiTypeOf(member).empty()) {
      return;
    }
    if ((open_api_ && name == "nullable") || (form_ == SchemaForm::kGemini && GeminiMember(member))) {
      return;
    }
    if (form_ == SchemaForm::kStrict) {
      if (name == "description" || name == "additionalProperties" || name == "$schema") {
        return;  // Closing writes them
      }
      const bool taken = Among(kStrictKeywords, name) || (name == "format" && Among(kStrictFormats, member.text())) ||
                         (name == "minItems" && member.Int().value_or(2) <= 1);
      if (!taken) {
        limits += limits.empty() ? "" : ", ";
        limits += name;
        limits += ": ";
        limits += member.raw();
        return;
      }
    }
    writer_.Name(form_ == SchemaForm::kStrict && name == "oneOf" ? "anyOf" : name);
    Value(member, nullable);
  }

  void Value(Json member, bool nullable) {
    const std::string_view name = KeywordOf(member);
    if (open_api_ && name == "type" && !member.is_array()) {
      const std::string type = OpenApiTypeOf(member);
      if (nullable && type != "null") {
        writer_.Array().Text(type).Text("null").EndArray();
      } else {
        writer_.Text(type);
      }
    } else if (open_api_ && Among(kOpenApiCounts, name) && IsCountInString(member)) {
      writer_.Raw(member.text());
    } else if (Among(kSchemaMaps, name) && member.is_object()) {
      writer_.Object();
      Schemas(member);
      writer_.EndObject();
    } else if (Among(kSchemaLists, name) && member.is_array()) {
      writer_.Array();
      for (const Json choice : member) {
        Write(choice);
      }
      writer_.EndArray();
    } else if (name == "items" || name == "additionalProperties") {
      Write(member);
    } else {
      writer_.Raw(member.raw());
    }
  }

  void Closing(Json description, bool object, const std::string& limits) {
    if (form_ != SchemaForm::kStrict) {
      return;
    }
    if (description || !limits.empty()) {
      std::string text(description.text());
      if (!limits.empty()) {
        text += text.empty() ? "{" : R"(\n\n{)";
        AppendEscaped(text, limits);
        text += '}';
      }
      writer_.Text("description", text);
    }
    if (object) {
      writer_.Bool("additionalProperties", false);
    }
  }

  const SchemaForm form_;
  const bool open_api_;
  JsonWriter& writer_;
  Losses& losses_;
  SchemaMerger merger_;
  int depth_ = 0;
};

}  // namespace

bool IsBareObject(Json schema) {
  const std::string_view type = schema["type"].raw();  // It may be a list, with "null".
  const bool object =
      IsObjectType(schema["type"]) || (!type.starts_with('{') && type.find(R"("object")") != std::string_view::npos);
  return object && !schema["properties"] && !schema["additionalProperties"] && !schema["$ref"] && !schema["anyOf"] &&
         !schema["oneOf"] && !schema["allOf"];
}

bool HasMap(Json schema) {
  const Json others = schema["additionalProperties"];
  const bool open = others.is_true() || others.is_object();
  if ((open && schema["properties"].empty()) || (others.is_object() && !others.empty()) ||
      schema["patternProperties"]) {
    return true;
  }
  for (const Json member : schema) {
    const bool holds_schemas = Among(kSchemaMaps, member.name()) || Among(kSchemaLists, member.name());
    for (const Json inner : holds_schemas ? member : Json()) {
      if (HasMap(inner) || (member.name() != "allOf" && IsBareObject(inner))) {
        return true;
      }
    }
  }
  return schema["items"] && (HasMap(schema["items"]) || IsBareObject(schema["items"]));
}

bool FitsStrict(Json schema) {
  if (schema.is_array()) {
    for (const Json element : schema) {
      if (!FitsStrict(element)) {
        return false;
      }
    }
    return true;
  }
  if (!schema.is_object()) {
    return true;
  }
  if (const Json others = schema["additionalProperties"]; IsBareObject(schema) || (others && !others.is_false())) {
    return false;
  }
  if (const Json properties = schema["properties"]) {
    for (const Json property : properties) {
      if (!FitsStrict(property)) {
        return false;
      }
    }
    if (!schema["additionalProperties"].is_false() || CountOf(properties) != CountOf(schema["required"])) {
      return false;
    }
  }
  for (const Json member : schema) {
    if (member.name() != "properties" && !FitsStrict(member)) {
      return false;
    }
  }
  return true;
}

void WriteSchema(const Schema& schema, SchemaForm form, JsonWriter& writer, Losses& losses) {
  SchemaWriter(schema, form, writer, losses).Write(schema.json);
}

void WriteParameters(const Schema& schema, SchemaForm form, bool root_unions, JsonWriter& writer, Losses& losses) {
  const Json root = schema.json;
  if (!schema.json.is_object() || schema.json.empty()) {
    writer.Raw(R"({"type":"object","properties":{}})");
  } else if (!root_unions && (root["anyOf"] || root["oneOf"] || root["allOf"] || root["$ref"])) {
    SchemaWriter(schema, form, writer, losses).WriteMerged(root, true);
  } else if (!schema.json["type"] && form == SchemaForm::kPlain && !schema.open_api) {
    writer.Object().Text("type", "object");
    for (const Json member : schema.json) {
      writer.Raw(member.name(), member.raw());
    }
    writer.EndObject();
  } else {
    WriteSchema(schema, form, writer, losses);
  }
}

}  // namespace aurora::dialect
