#include "dataplane/translate/translator/files.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::dialect {
namespace {

bool IsWebAddress(std::string_view address) {
  return address.starts_with("http://") || address.starts_with("https://");
}

// Looks up the files of one message after the other.
class Finder {
 public:
  Finder(Files& files, std::string_view list, Losses& losses) : files_(files), list_(list), losses_(losses) {}

  // Null: the file is not there yet, or was refused.
  const File* Find(std::string_view address, bool image, size_t message) {
    const auto known = std::find_if(files_.begin(), files_.end(),
                                    [&](const File& file) { return file.address == address && file.image == image; });
    if (known == files_.end()) {
      if (files_.size() == kFilesMax) {
        losses_.RefuseItem(list_, message,
                           "This model's provider does not support file URLs, and this gateway fetches at most " +
                               std::to_string(kFilesMax) + " for a request. Send the bytes as base64.");
        return nullptr;
      }
      files_.reserve(kFilesMax);  // the request may already have views of the other files
      files_.push_back({.address = std::string(address), .image = image, .media_type = {}, .data = {}, .problem = {}});
      complete_ = false;
      return nullptr;
    }
    if (!known->problem.empty()) {
      losses_.RefuseItem(list_, message, known->problem, "invalid_file_url");
      return nullptr;
    }
    complete_ = complete_ && !known->open();
    return known->open() ? nullptr : &*known;
  }

  bool complete() const { return complete_; }

 private:
  Files& files_;
  const std::string_view list_;
  Losses& losses_;
  bool complete_ = true;
};

void FindInBlocks(Json content, size_t message, Finder& finder, memory::Arena& arena) {
  for (const Json block : content) {
    if (const Json source = block["source"]; source["type"].text() == "url") {
      if (const std::string_view address = Plain(source["url"].text(), arena); IsWebAddress(address)) {
        finder.Find(address, block["type"].text() == "image", message);
      }
    } else if (block["type"].text() == "tool_result" && block["content"].is_array()) {
      FindInBlocks(block["content"], message, finder, arena);
    }
  }
}

}  // namespace

bool PutFiles(Request& request, Protocol provider, const Target& target, Files& files, Losses& losses) {
  Finder finder(files, request.fields->list, losses);
  for (const Message& message : request.messages) {
    for (size_t i = message.first; i < message.first + message.count; ++i) {
      Block& block = request.blocks[i];
      if (!IsWebAddress(block.url) || !InfoOf(provider).request.needs_bytes(target, block.url)) {
        continue;
      }
      if (const File* file = finder.Find(block.url, block.kind == BlockKind::kImage, message.index); file != nullptr) {
        block.url = {};
        block.data = file->data;
        block.media_type = file->media_type;
      }
    }
  }
  return finder.complete();
}

bool FindFiles(Json body, Files& files, memory::Arena& arena, Losses& losses) {
  Finder finder(files, "messages", losses);
  size_t index = 0;
  for (const Json message : body["messages"]) {
    if (message["content"].is_array()) {
      FindInBlocks(message["content"], index, finder, arena);
    }
    ++index;
  }
  return finder.complete();
}

const File* FileOf(Json source, const Files& files, memory::Arena& arena) {
  if (source["type"].text() != "url") {
    return nullptr;
  }
  const std::string_view address = Plain(source["url"].text(), arena);
  const auto known = std::find_if(files.begin(), files.end(),
                                  [address](const File& file) { return file.address == address && !file.open(); });
  return known == files.end() ? nullptr : &*known;
}

size_t CopiedFileBytes(Json value, const Files& files, memory::Arena& arena) {
  size_t bytes = 0;
  for (const Json inner : value) {
    const File* const file = inner.name() == "source" ? FileOf(inner, files, arena) : nullptr;
    bytes += file != nullptr ? file->data.size() : CopiedFileBytes(inner, files, arena);
  }
  return bytes;
}

}  // namespace aurora::dialect
