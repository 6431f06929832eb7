#include "dataplane/translate/openai/quirks.h"

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {

void WriteSampling(const Request& request, const Capabilities& capabilities, JsonWriter& writer, Losses& losses) {
  const bool fixed = !Allows(capabilities.sampling, Reasons(request.thinking, capabilities));
  if (request.temperature && (!fixed || request.temperature.Number() == 1.0)) {
    writer.Raw("temperature", request.temperature.raw());
  } else if (request.temperature) {
    losses.Drop("temperature");
  }
  if (request.top_p && !fixed && (capabilities.temperature_with_top_p || !request.temperature)) {
    writer.Raw("top_p", request.top_p.raw());
  } else if (request.top_p) {
    losses.Drop(request.fields->top_p);
  }
}

bool StaysStrict(bool strict, const Schema& schema, std::string_view field, Losses& losses) {
  const bool fits = strict && FitsStrict(schema.json);
  if (strict && !fits) {
    losses.Drop(field, "strict");
  }
  return fits;
}

std::string_view ChoiceWord(Choice choice) {
  return choice == Choice::kAny ? "required" : choice == Choice::kNone ? "none" : "auto";
}

std::string_view ResultText(const Block& result, memory::Arena& arena) {
  const Block* inside = &result + 1;
  if (result.inside == 1 && inside->kind == BlockKind::kText && !result.failed) [[likely]] {
    return inside->text;
  }
  std::string text;
  for (const Block* block = inside; block != inside + result.inside; ++block) {
    if (block->kind == BlockKind::kText) {
      text += text.empty() ? "" : "\\n";
      text += block->text;
    }
  }
  if (result.failed && text.find("rror") == std::string::npos && text.find("ERROR") == std::string::npos) {
    text.insert(0, "Error: ");
  }
  return arena.Copy(text);
}

void WriteCitation(const Citation& citation, JsonWriter& writer, size_t origin) {
  writer.Number("start_index", static_cast<int64_t>(std::max(citation.begin, origin) - origin));
  writer.Number("end_index", static_cast<int64_t>(std::max(citation.end, origin) - origin));
  writer.Text("url", AddressOf(citation)).Text("title", citation.title);
}

void ReadAnnotation(Json annotation, Span span, Answer& answer) {
  const Json source = annotation["url_citation"] ? annotation["url_citation"] : annotation;
  if (Citation* const citation =
          source["url"] ? AddCitation(answer, span, source["start_index"], source["end_index"]) : nullptr) {
    citation->url = source["url"].text();
    citation->title = source["title"].text();
  }
}

void WriteSignatures(KeptThinking& thinking, JsonWriter& writer) {
  if (!thinking.empty()) {
    writer.Object("extra_content").Object("google").Text("thought_signature", thinking.Take());
    writer.EndObject().EndObject();
  }
}

void WriteAddress(std::string_view name, const Block& block, JsonWriter& writer) {
  if (!block.url.empty()) {
    writer.Text(name, block.url);
    return;
  }
  // The data may be megabytes, so it is copied only once.
  std::string& out = writer.Name(name).out();
  out += "\"data:";
  out += MediaTypeOf(block.data, block.media_type);
  out += ";base64,";
  out += block.data;
  out += '"';
}

}  // namespace aurora::dialect
