#include "dataplane/translate/ir/bounds.h"

#include <string>

#include "dataplane/base/json/json_limits.h"

namespace aurora::dialect {
namespace {

size_t BlockBytes(const Block& block) {
  return block.text.size() + block.id.size() + block.name.size() + block.space.size() + block.json.size() +
         block.media_type.size() + block.data.size() + block.url.size() + block.signature.size() + block.cache.size();
}

size_t FileAllowance(const Files* files) {
  return files == nullptr || files->empty() ? 0 : kRepeatedFileBytesMax + BytesOf(*files);
}

}  // namespace

size_t ContentBytes(const Request& request) {
  size_t bytes = 0;
  for (const Message& message : request.messages) {
    bytes += message.name.size() * message.count;
  }
  for (const Block& block : request.blocks) {
    bytes += BlockBytes(block);
  }
  for (const Tool& tool : request.tools) {
    bytes += tool.space.size() + tool.name.size() + tool.description.size() + tool.grammar.size() +
             tool.schema.json.raw().size();
  }
  return bytes;
}

void CheckContent(size_t content_bytes, size_t body_bytes, const Files* files, Losses& losses) {
  const size_t allowed = ContentBytesMax(body_bytes) + FileAllowance(files);
  if (content_bytes > allowed) {
    losses.Refuse("",
                  "The translated request would have " + std::to_string(content_bytes) + " bytes of content; at most " +
                      std::to_string(allowed) +
                      " are allowed for a body of this size. A long name, text or file is repeated for many parts.",
                  kTooLargeCode);
  }
}

void CheckWritten(size_t written_bytes, size_t body_bytes, const Files* files, Losses& losses) {
  constexpr size_t kEscapeBytesMax = 6;  // a text file may be written as a JSON string
  const size_t allowed = RequestBytesMax(body_bytes) + kEscapeBytesMax * FileAllowance(files);
  if (written_bytes > allowed) {
    losses.Refuse("",
                  "The translated request would have " + std::to_string(written_bytes) + " bytes; at most " +
                      std::to_string(allowed) + " are allowed for a body of this size.",
                  kTooLargeCode);
  }
}

void CheckMessageCount(const Request& request, std::string_view param, Losses& losses) {
  if (request.full()) {
    losses.Clear();
    losses.Refuse(param,
                  "A translated request may have at most " + std::to_string(kMessagesMax) + " messages with " +
                      std::to_string(kBlocksMax) + " parts in total.",
                  "too_many_messages");
  }
}

bool ParseObject(std::string_view text, std::string_view param, JsonTree& tree, Losses& losses) {
  const bool parsed = tree.Parse(text);
  if (parsed && tree.root().is_object()) {
    return true;
  }
  const std::string subject = param.empty() ? "The body" : "The schema";
  switch (parsed ? JsonLimit::kNone : ExceededJsonLimit(text)) {
    case JsonLimit::kNone:
      losses.Refuse(param, subject + " is not a JSON object.", param.empty() ? "invalid_json" : "invalid_value");
      break;
    case JsonLimit::kDepth:
      losses.Refuse(param, subject + " is nested more than " + std::to_string(kJsonDepthMax) + " levels deep.",
                    "json_too_deep");
      break;
    case JsonLimit::kValues:
      losses.Refuse(param, subject + " has more than " + std::to_string(kJsonValuesMax) + " JSON values.",
                    "json_too_many_values");
  }
  return false;
}

}  // namespace aurora::dialect
