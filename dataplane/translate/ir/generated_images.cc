#include "dataplane/translate/ir/generated_images.h"

#include <span>
#include <utility>
#include <vector>

#include "dataplane/translate/ir/request_fields.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

std::span<Block> GeneratedBlocks(Request& request, const Message& message) {
  return std::span(request.blocks).subspan(message.first, message.role == Role::kAssistant ? message.count : 0);
}

void ReadMarkdownImage(Block& block) {
  constexpr std::string_view kFront = "![image](";
  const std::string_view text = block.text;
  if (block.kind != BlockKind::kText || !text.starts_with(kFront) || text.find_first_of(")\\") != text.size() - 1) {
    return;
  }
  Block image;
  ReadAddress(text.substr(kFront.size(), text.size() - kFront.size() - 1), image);
  // Guardrails have read it as a text, so it must not become a document, such as an SVG.
  if (!image.data.empty() && image.media_type.starts_with("image/") &&
      image.media_type.find('+') == std::string_view::npos) {
    image.kind = BlockKind::kImage;
    image.cache = block.cache;
    block = image;
  }
}

void MoveImagesToUser(Request& request, Losses& losses) {
  std::vector<Block> images;
  const auto add_images = [&](uint32_t index) {
    if (!images.empty()) {
      request.Add(Role::kUser, index);
      request.Add(BlockKind::kText).text = "You generated:";
    }
    for (const Block& image : std::exchange(images, {})) {
      request.Add(BlockKind::kImage) = image;
    }
  };
  for (const Message& message : std::exchange(request.messages, {})) {
    // Results must follow their calls.
    if (message.role == Role::kUser && message.count > 0 && request.begin(message)->kind != BlockKind::kToolResult) {
      add_images(message.index);
    }
    request.messages.push_back(message);
    for (Block& block : GeneratedBlocks(request, message)) {
      if (block.kind == BlockKind::kImage) {
        images.push_back(std::exchange(block, {}));
        block.text = "[image]";
      }
    }
  }
  if (request.messages.back().role != Role::kAssistant) {
    add_images(request.messages.back().index);
  } else if (!images.empty()) {
    losses.Drop(request.fields->list, "content");
  }
}

}  // namespace

void AdaptGeneratedImages(Request& request, Protocol to, Losses& losses) {
  bool any = false;
  for (const Message& message : request.messages) {
    for (Block& block : GeneratedBlocks(request, message)) {
      ReadMarkdownImage(block);
      any = any || block.kind == BlockKind::kImage;
    }
  }
  if (any && to != Protocol::kGemini) {
    MoveImagesToUser(request, losses);
  }
}

}  // namespace aurora::dialect
