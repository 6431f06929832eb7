// JSON schemas in the form that a protocol accepts.
// Source: Anthropic's structured outputs and the transformation that its SDKs make; Google's list of keywords for
// parametersJsonSchema and responseJsonSchema; the OpenAPI subset of Gemini's `parameters`.
// Thread: pure. Errors: none. A keyword that the provider would reject is named in Losses as "schema.KEYWORD".
#pragma once

#include "dataplane/base/json/json.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/losses.h"

namespace aurora::dialect {

enum class SchemaForm : uint8_t {
  kPlain,   // JSON schema, copied
  kStrict,  // Anthropic's structured outputs: closed objects; other limits move into the description
  kGemini,  // the keywords that Gemini takes
};

// A schema as the client wrote it.
struct Schema {
  Json json;
  bool open_api = false;  // Gemini's older form: types in capitals, `nullable`
  explicit operator bool() const { return static_cast<bool>(json); }
};

void WriteSchema(const Schema& schema, SchemaForm form, JsonWriter& writer, Losses& losses);
// The same for the parameters of a tool, which must be an object. Without `root_unions`, the branches of a root with
// anyOf, oneOf, allOf or $ref are merged into one object.
void WriteParameters(const Schema& schema, SchemaForm form, bool root_unions, JsonWriter& writer, Losses& losses);

// Whether OpenAI takes the schema with `strict`: every object is closed and requires all its properties.
bool FitsStrict(Json schema);

}  // namespace aurora::dialect
