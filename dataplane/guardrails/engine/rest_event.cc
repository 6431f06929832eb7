#include "dataplane/guardrails/engine/rest_event.h"

#include "dataplane/base/json/json_writer.h"

namespace aurora::guard {
namespace {

// The first event of a text of Cohere or Anthropic cannot be repeated: what is left of the text comes as one that
// continues it.
void MakeContinue(std::string& front) {
  constexpr std::pair<std::string_view, std::string_view> kChanges[] = {
      {"-start", "-delta"},
      {"content_block_start", "content_block_delta"},
      {R"("content_block":{"type":"text")", R"("delta":{"type":"text_delta")"},
      {R"("content_block":{"type":"thinking")", R"("delta":{"type":"thinking_delta")"}};
  for (const auto& [start, delta] : kChanges) {
    for (size_t at = front.find(start); at != std::string::npos; at = front.find(start, at)) {
      front.replace(at, start.size(), delta);
    }
  }
}

}  // namespace

std::optional<RestEvent> RestEvent::For(CurrentEvent& event, const Text& text) {
  constexpr size_t kFrameBytesMax = 8192;
  if (!event.places.has_value()) {
    event.places.emplace(event.read, event.whole);
  }
  RestEvent rest(event.envelope);
  if (!WriteFrame(event.json, text.content, *event.places, rest.front_, rest.back_) ||
      rest.envelope_.before.size() + rest.front_.size() > kFrameBytesMax) {
    return std::nullopt;
  }
  if (event.json["type"].text().ends_with("start")) {
    MakeContinue(rest.envelope_.before);
    MakeContinue(rest.front_);
  }
  return rest.ReadBack(event, text.stream) ? std::optional(std::move(rest)) : std::nullopt;
}

// False: a reader of the stream so far would not assign the event to this text.
bool RestEvent::ReadBack(CurrentEvent& event, uint64_t text) {
  const std::string data = front_ + "x" + back_;
  dialect::JsonTree tree;
  EventTexts read;
  Texts whole;
  if (tree.Parse(data)) {
    ReadEvent(tree.root(), event.frame, event.items, read, whole);
  }
  address_ = read.address;
  item_ = read.label.item;
  return read.parts.size() == 1 && read.parts.front().text.stream == text;
}

void RestEvent::Append(std::string_view rest, std::string& out) const {
  const size_t begin = out.size();
  out += envelope_.before;
  out += front_;
  dialect::AppendEscaped(out, rest);
  out += back_;
  envelope_.Close(begin, out);
}

}  // namespace aurora::guard
