#include "dataplane/translate/openai/quirks.h"

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {

bool IsOpenAi(provider::Type type) {
  return type == provider::Type::kOpenAi || type == provider::Type::kAzure;
}

bool TakesNewLimit(provider::Type type) {
  switch (type) {
    case provider::Type::kDeepSeek:
    case provider::Type::kMistral:
    case provider::Type::kTogether:
    case provider::Type::kFireworks:
    case provider::Type::kOllama:
      return false;
    default:
      return true;
  }
}

void WriteSampling(const Request& request, const OpenAiFacts& facts, JsonWriter& writer, Losses& losses) {
  const bool off = facts.version > 50 && EffortAsked(request.thinking) == Effort::kNone;
  const bool fixed = facts.reasons && facts.version > 0 && !off;
  if (request.temperature && (!fixed || request.temperature.Number() == 1.0)) {
    writer.Raw("temperature", request.temperature.raw());
  } else if (request.temperature) {
    losses.Drop("temperature");
  }
  if (request.top_p && (!fixed || request.top_p.Number() == 1.0)) {
    writer.Raw("top_p", request.top_p.raw());
  } else if (request.top_p) {
    losses.Drop(request.fields->top_p);
  }
  if (request.top_k) {
    losses.Drop(request.fields->top_k);
  }
}

std::string_view ChoiceWord(Choice choice) {
  return choice == Choice::kAny ? "required" : choice == Choice::kNone ? "none" : "auto";
}

std::string_view ResultText(const Block& result, memory::Arena& arena) {
  const Block* inside = &result + 1;
  std::string text;
  for (const Block* block = inside; block != inside + result.inside; ++block) {
    if (block->kind == BlockKind::kText) {
      text += text.empty() ? "" : "\\n";
      text += block->text;
    }
  }
  const bool says_so = text.find("rror") != std::string::npos || text.find("ERROR") != std::string::npos;
  if (result.failed && !says_so) {
    text.insert(0, "Error: ");
  }
  return arena.Copy(text);
}

void WriteCitation(const Citation& citation, JsonWriter& writer) {
  writer.Number("start_index", static_cast<int64_t>(citation.begin));
  writer.Number("end_index", static_cast<int64_t>(citation.end));
  writer.Text("url", citation.url).Text("title", citation.title);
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
