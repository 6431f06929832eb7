#include "dataplane/translate/ir/schema.h"

#include <algorithm>
#include <iterator>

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
  SchemaWriter(SchemaForm form, bool open_api, JsonWriter& writer)
      : form_(form), open_api_(open_api), writer_(writer) {}

  void Write(Json schema) {
    if (!schema.is_object()) {
      writer_.Raw(schema.raw());
      return;
    }
    writer_.Object();
    std::string limits;  // for the description
    const bool nullable = open_api_ && schema["nullable"].is_true();
    for (const Json member : schema) {
      Member(member, nullable, limits);
    }
    if (form_ == SchemaForm::kStrict) {
      Closing(schema, limits);
    }
    writer_.EndObject();
  }

 private:
  void Member(Json member, bool nullable, std::string& limits) {
    const std::string_view name = member.name();
    if (open_api_ && (name == "nullable" || name == "example" || name == "propertyOrdering")) {
      return;
    }
    if (form_ == SchemaForm::kGemini) {
      if (name == "const") {
        writer_.Array("enum").Raw(member.raw()).EndArray();
      }
      if (!Among(kGeminiKeywords, name)) {
        return;
      }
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
    const std::string_view name = member.name();
    if (open_api_ && name == "type" && member.is_string()) {
      std::string type(member.text());
      std::transform(type.begin(), type.end(), type.begin(),
                     [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c | 0x20) : c; });
      if (nullable) {
        writer_.Array().Text(type).Text("null").EndArray();
      } else {
        writer_.Text(type);
      }
    } else if (Among(kSchemaMaps, name) && member.is_object()) {
      writer_.Object();
      for (const Json property : member) {
        writer_.Name(property.name());
        Write(property);
      }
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

  void Closing(Json schema, const std::string& limits) {
    const Json description = schema["description"];
    if (description || !limits.empty()) {
      std::string text(description.text());
      if (!limits.empty()) {
        text += text.empty() ? "{" : R"(\n\n{)";
        AppendEscaped(text, limits);
        text += '}';
      }
      writer_.Text("description", text);
    }
    if (schema["properties"] || schema["type"].text() == "object" || schema["type"].text() == "OBJECT") {
      writer_.Bool("additionalProperties", false);
    }
  }

  const SchemaForm form_;
  const bool open_api_;
  JsonWriter& writer_;
};

}  // namespace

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

void WriteSchema(const Schema& schema, SchemaForm form, JsonWriter& writer) {
  if (form == SchemaForm::kPlain && !schema.open_api) {
    writer.Raw(schema.json.raw());
  } else {
    SchemaWriter(form, schema.open_api, writer).Write(schema.json);
  }
}

void WriteParameters(const Schema& schema, SchemaForm form, JsonWriter& writer) {
  if (!schema.json.is_object() || schema.json.empty()) {
    writer.Raw(R"({"type":"object","properties":{}})");
  } else if (!schema.json["type"] && form == SchemaForm::kPlain && !schema.open_api) {
    writer.Object().Text("type", "object");
    for (const Json member : schema.json) {
      writer.Raw(member.name(), member.raw());
    }
    writer.EndObject();
  } else {
    WriteSchema(schema, form, writer);
  }
}

}  // namespace aurora::dialect
