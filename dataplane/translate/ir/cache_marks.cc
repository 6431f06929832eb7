#include "dataplane/translate/ir/cache_marks.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "dataplane/translate/ir/fields.h"
#include "dataplane/translate/ir/text.h"

namespace aurora::dialect {
namespace {

constexpr size_t kCacheMarksMax = 4;

bool TakesMark(const Block& block) {
  return block.kind != BlockKind::kThinking && (block.kind != BlockKind::kText || !Blank(block.text));
}

// Calls `visit` with each block that can have a mark, in the order of the prompt. The marks of other blocks move to the
// one before them.
template <class Visit>
void ForEachMarkable(Request& request, Visit visit) {
  Block* previous = nullptr;
  for (const Message& message : request.messages) {
    size_t inside = 0;
    for (size_t i = message.first; i < message.first + message.count; ++i) {
      Block& block = request.blocks[i];
      if (inside == 0 && TakesMark(block)) {
        previous = &block;
        inside = block.inside;
        visit(message, block);
        continue;
      }
      inside -= inside > 0 ? 1 : 0;
      if (const std::string_view mark = std::exchange(block.cache, {}); !mark.empty() && previous != nullptr) {
        previous->cache = mark;
      }
    }
  }
}

// The end of the system prompt is shared by conversations, and the end of the last message by the next turn.
void PlaceMarks(Request& request, std::string_view mark, bool also_system) {
  Block* system = nullptr;
  Block* last = nullptr;
  ForEachMarkable(request, [&](const Message& message, Block& block) {
    system = message.role == Role::kSystem && system == last ? &block : system;
    last = &block;
  });
  for (Block* block : {also_system ? system : nullptr, last}) {
    if (block != nullptr && block->cache.empty()) {
      block->cache = mark;
    }
  }
}

bool HasMarks(const Request& request) {
  const auto marked = [](const auto& holder) { return !holder.cache.empty(); };
  return !request.cache.empty() || std::ranges::any_of(request.blocks, marked) ||
         std::ranges::any_of(request.tools, marked);
}

}  // namespace

std::string_view CacheMarkOf(Json holder) {
  const Json mark = holder["cache_control"];
  return mark.is_object() ? mark.raw() : std::string_view();
}

bool LastsAnHour(std::string_view mark) {
  return mark.find(R"("1h")") != std::string_view::npos;
}

void AdaptCacheMarks(Request& request, Protocol to, const Capabilities& capabilities, Losses& losses) {
  using Marks = Capabilities::CacheMarks;
  const bool has_marks = to == Protocol::kMessages || to == Protocol::kConverse || to == Protocol::kChat;
  const Marks taken = has_marks ? capabilities.cache_marks : Marks::kNone;
  const bool given = HasMarks(request);
  if (!given && (!capabilities.auto_cache || taken == Marks::kNone)) {
    return;
  }
  if (!given || !request.cache.empty()) {
    PlaceMarks(request, given ? request.cache : kCacheMark, !given);
  }
  const std::string_view name = request.client == Protocol::kConverse ? "cachePoint" : "cache_control";
  std::vector<std::string_view*> marks;
  marks.reserve(request.tools.size());
  for (Tool& tool : request.tools) {
    marks.push_back(&tool.cache);
  }
  const size_t tools = marks.size();
  ForEachMarkable(request, [&marks](const Message&, Block& block) { marks.push_back(&block.cache); });
  size_t left = taken == Marks::kNone ? 0 : kCacheMarksMax;
  for (size_t i = marks.size(); i-- > 0;) {  // the last marks cover the longest prefixes
    std::string_view& mark = *marks[i];
    if (mark.empty()) {
      continue;
    }
    if (left == 0 || (i < tools && taken != Marks::kAll)) {
      mark = {};
      losses.Drop(name);
      continue;
    }
    --left;
    if (LastsAnHour(mark) && !capabilities.cache_ttl) {
      mark = kCacheMark;
      losses.Drop(name, "ttl");
    }
  }
}

}  // namespace aurora::dialect
