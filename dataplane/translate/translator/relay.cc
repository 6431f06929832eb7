#include "dataplane/translate/translator/relay.h"

#include <utility>

#include "dataplane/translate/ir/cache_marks.h"
#include "dataplane/translate/ir/json_writer.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/ir/thinking.h"
#include "dataplane/translate/protocols/table.h"
#include "dataplane/translate/translator/files.h"
#include "dataplane/translate/translator/translate.h"
#include "shared/base/find_bytes.h"

namespace aurora::dialect {
namespace {

bool IsEnvelope(Json value) {
  return value.text().starts_with(kEnvelopeStart);
}

// Whether an element of a list exists only for its thinking: a block of Messages, an item of Responses, a part of
// Gemini.
bool IsForeignThinking(Json element) {
  if (!element.is_object()) {
    return false;
  }
  const std::string_view type = element["type"].text();
  const bool thinking =
      type == "thinking" || type == "redacted_thinking" || type == "reasoning" || element["thought"].is_true();
  for (const Json member : element) {
    if (thinking && IsEnvelope(member)) {
      return true;
    }
  }
  return false;
}

// Thinking and files stand at most this deep. Searching deeper values would cost more with every level.
constexpr int kDepthMax = 8;

class Copier {
 public:
  Copier(const Files& files, memory::Arena& arena, JsonWriter& writer)
      : files_(files), arena_(arena), writer_(writer) {}

  void Copy(Json value, int depth) {
    const bool changes = value.raw().find(kEnvelopeStart) != std::string_view::npos ||
                         (!files_.empty() && value.raw().find(R"("url")") != std::string_view::npos);
    if (depth > kDepthMax || !changes || !(value.is_array() || value.is_object())) {
      writer_.Raw(value.raw());
    } else if (value.is_array()) {
      writer_.Array();
      for (const Json element : value) {
        if (!IsForeignThinking(element)) {
          Copy(element, depth + 1);
        }
      }
      writer_.EndArray();
    } else {
      writer_.Object();
      for (const Json member : value) {
        if (IsEnvelope(member)) {
          continue;
        }
        writer_.Name(member.name());
        const File* const file = member.name() == "source" ? FileOf(member, files_, arena_) : nullptr;
        file != nullptr ? WriteSource(*file) : Copy(member, depth + 1);
      }
      writer_.EndObject();
    }
  }

 private:
  // Of documents, Anthropic takes only PDF as base64.
  void WriteSource(const File& file) {
    const std::string_view text = file.media_type.starts_with("text/") ? TextIn(file.data, arena_) : "";
    writer_.Object().Text("type", text.empty() ? "base64" : "text");
    writer_.Text("media_type", text.empty() ? std::string_view(file.media_type) : "text/plain");
    writer_.Text("data", text.empty() ? std::string_view(file.data) : text).EndObject();
  }

  const Files& files_;
  memory::Arena& arena_;
  JsonWriter& writer_;
};

}  // namespace

bool HoldsForeignThinking(std::string_view body) {
  // Of ordinary text, find() is the faster one.
  constexpr size_t kLongBytes = size_t{256} << 10;
  return (body.size() < kLongBytes ? body.find(kEnvelopeStart) : FindBytes(body, kEnvelopeStart)) !=
         std::string_view::npos;
}

bool NeedsCacheMark(Protocol protocol, const Capabilities& capabilities, std::string_view body) {
  return capabilities.auto_cache && capabilities.cache_marks != Capabilities::CacheMarks::kNone &&
         (protocol == Protocol::kChat || protocol == Protocol::kMessages) &&
         FindBytes(body, R"("cache_control")") == std::string_view::npos;
}

void CopyRequest(Json body, Protocol protocol, const Target& target, const Files& files, memory::Arena& arena,
                 std::string& out) {
  JsonWriter writer(out);
  const Files none;
  Copier messages(files, arena, writer);
  Copier others(none, arena, writer);
  writer.Object();
  bool model_due = InfoOf(protocol).request.model_member == ModelMember::kReplaced;
  for (const Json member : body) {
    if (member.name() == "model") {
      if (std::exchange(model_due, false)) {
        WriteModel(target, writer);
      }
    } else {
      writer.Name(member.name());
      (member.name() == "messages" ? messages : others).Copy(member, 1);
    }
  }
  if (NeedsCacheMark(protocol, target.capabilities, body.raw())) {
    writer.Raw("cache_control", kCacheMark);
  }
  writer.EndObject();
}

}  // namespace aurora::dialect
