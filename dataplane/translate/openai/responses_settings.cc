// The settings that a response repeats. Source: the required members of ResponseResource in the Open Responses
// specification. `instructions` and `tools` stay empty: a guardrail may have added a prompt that the client must not
// see, and a stream would repeat both three times.
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

constexpr size_t kRepeatedBytesMax = 4096;

void Repeat(Json holder, std::string_view name, JsonKind kind, std::string_view otherwise, JsonWriter& writer) {
  const Json value = holder[name];
  writer.Raw(name, value.kind() == kind && value.raw().size() <= kRepeatedBytesMax ? value.raw() : otherwise);
}

void RepeatText(Json text, JsonWriter& writer) {
  const Json format = text["format"];
  writer.Object("text").Object("format");
  Repeat(format, "type", JsonKind::kString, R"("text")", writer);
  if (format["type"].text() == "json_schema") {
    Repeat(format, "name", JsonKind::kString, R"("")", writer);
    Repeat(format, "description", JsonKind::kString, "null", writer);
    Repeat(format, "schema", JsonKind::kObject, "{}", writer);
    writer.Bool("strict", format["strict"].is_true());
  }
  writer.EndObject();
  Repeat(text, "verbosity", JsonKind::kString, R"("medium")", writer);
  writer.EndObject();
}

}  // namespace

std::string ResponsesSettings(Json body) {
  std::string out;
  JsonWriter writer(out);
  writer.Raw("instructions", "null").Raw("tools", "[]").Raw("metadata", "{}");
  const JsonKind choice = body["tool_choice"].is_object() ? JsonKind::kObject : JsonKind::kString;
  Repeat(body, "tool_choice", choice, R"("auto")", writer);
  writer.Bool("parallel_tool_calls", !body["parallel_tool_calls"].is_false());
  RepeatText(body["text"], writer);
  writer.Object("reasoning");
  Repeat(body["reasoning"], "effort", JsonKind::kString, "null", writer);
  Repeat(body["reasoning"], "summary", JsonKind::kString, "null", writer);
  writer.EndObject();
  Repeat(body, "temperature", JsonKind::kNumber, "1", writer);
  Repeat(body, "top_p", JsonKind::kNumber, "1", writer);
  Repeat(body, "max_output_tokens", JsonKind::kNumber, "null", writer);
  writer.Raw(R"("presence_penalty":0,"frequency_penalty":0,"top_logprobs":0,"max_tool_calls":null,)"
             R"("truncation":"disabled","background":false,"service_tier":"default","user":null,)"
             R"("safety_identifier":null,"prompt_cache_key":null)");
  return out;
}

}  // namespace aurora::dialect
