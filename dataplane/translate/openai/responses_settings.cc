// The settings that a response repeats. Source: the required members of ResponseResource in the Open Responses
// specification.
#include "dataplane/translate/openai/responses.h"

namespace aurora::dialect {
namespace {

// A stream holds the settings until its end, and writes them three times.
constexpr size_t kRepeatedBytesMax = size_t{256} << 10;

void Repeat(Json holder, std::string_view name, JsonKind kind, std::string_view otherwise, JsonWriter& writer) {
  const Json value = holder[name];
  writer.Raw(name, value.kind() == kind && value.raw().size() <= kRepeatedBytesMax ? value.raw() : otherwise);
}

// The specification requires members of a function that a request may omit.
void RepeatTools(Json tools, JsonWriter& writer) {
  writer.Array("tools");
  size_t count = 0;
  for (const Json tool : tools.is_array() && tools.raw().size() <= kRepeatedBytesMax ? tools : Json()) {
    if (++count > kToolsMax) {
      break;
    }
    if (tool["type"].text() != "function") {
      writer.Raw(tool.raw());
      continue;
    }
    writer.Object().Members(tool, {"type", "name"});
    Repeat(tool, "description", JsonKind::kString, "null", writer);
    Repeat(tool, "parameters", JsonKind::kObject, "null", writer);
    writer.Bool("strict", tool["strict"].is_true()).EndObject();
  }
  writer.EndArray();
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

std::string ResponsesSettings(Json body, Instructions instructions) {
  std::string out;
  JsonWriter writer(out);
  Repeat(instructions == Instructions::kOfClient ? body : Json(), "instructions", JsonKind::kString, "null", writer);
  RepeatTools(body["tools"], writer);
  Repeat(body, "metadata", JsonKind::kObject, "{}", writer);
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
