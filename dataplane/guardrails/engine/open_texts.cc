#include "dataplane/guardrails/engine/open_texts.h"

#include <algorithm>
#include <utility>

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

// Prepares the event that would carry the rest of a text.
bool PrepareRest(OpenTexts::Event& event, std::string_view content, OpenText& text) {
  constexpr size_t kFrameBytesMax = 8192;
  if (!event.places.has_value()) {
    event.places.emplace(event.read, event.whole);
  }
  text.envelope = event.envelope;
  if (!WriteFrame(event.json, content, *event.places, text.front, text.back) ||
      text.envelope.before.size() + text.front.size() > kFrameBytesMax) {
    return false;
  }
  if (event.json["type"].text().ends_with("start")) {
    MakeContinue(text.envelope.before);
    MakeContinue(text.front);
  }
  return true;
}

// Appends an event with what the filter has kept back. False: blocked.
bool AppendRest(OpenText& text, std::string& out, Report& report) {
  std::string rest;
  if (!text.filter->Push("", true, rest, report)) {
    return false;
  }
  if (!rest.empty()) {
    const size_t begin = out.size();
    out += text.envelope.before;
    out += text.front;
    dialect::AppendEscaped(out, rest);
    out += text.back;
    text.envelope.Close(begin, out);
  }
  text.seam.Cut(rest);
  return true;
}

}  // namespace

OpenText* OpenTexts::Find(uint64_t id) const {
  const auto found = std::ranges::find_if(open_, [id](const auto& text) { return text->id == id; });
  return found == open_.end() ? nullptr : found->get();
}

OpenText* OpenTexts::FindOrOpen(Event& event, const EventTexts::Part& part) {
  if (OpenText* const found = Find(part.text.stream)) {
    if (found->yielded && !part.text.content.empty() && checks_.rereading != nullptr) {
      checks_.rereading->resumed.insert(found->id);
    }
    return found;
  }
  if (open_.size() == kOpenMax || (!part.last && ++event.opened > kOpenMax)) {
    return nullptr;
  }
  auto text = std::make_unique<OpenText>(OpenText{part.text.stream, part.group, part.item, part.text.traits,
                                                  StreamFilter(checks_, part.text.traits), Envelope("", "")});
  if (!part.last && !PrepareRest(event, part.text.content, *text)) {
    return nullptr;
  }
  return open_.emplace_back(std::move(text)).get();
}

void OpenTexts::NoteFinished(const OpenText& text) {
  if (text.bytes > 0 && strict_ && !IsFinished(text.id)) {
    finished_.insert(text.id);
  }
}

void OpenTexts::Close(const OpenText& text, bool final) {
  if (final) {
    NoteFinished(text);
  }
  std::erase_if(open_, [closed = &text](const auto& one) { return one.get() == closed; });
}

bool OpenTexts::YieldTo(const OpenText& next, const EventTexts& event, std::string& out, Report& report) {
  for (const auto& text : open_) {
    const auto continues = [&text](const EventTexts::Part& part) {
      return part.text.stream == text->id && !part.text.content.empty();
    };
    const bool resumes = checks_.rereading != nullptr && checks_.rereading->resumed.contains(text->id);
    // The arguments of parallel calls may alternate.
    if (text->group != next.group || text->bytes == 0 || text->yielded || text->traits.json || resumes ||
        event.parts.size() > kOpenMax || std::ranges::any_of(event.parts, continues)) {
      continue;
    }
    if (!AppendRest(*text, out, report)) {
      return false;
    }
    text->yielded = true;
    text->filter.emplace(checks_, text->traits);
  }
  return true;
}

bool OpenTexts::Finish(uint64_t group, bool final, std::string& out, Report& report) {
  for (const auto& text : open_) {
    if (!text->EndsWith(group)) {
      continue;
    }
    if (!AppendRest(*text, out, report)) {
      return false;
    }
    if (final || group == kEverything) {  // a block's index may be used again for a new block
      NoteFinished(*text);
    }
  }
  std::erase_if(open_, [group](const auto& text) { return text->EndsWith(group); });
  return true;
}

}  // namespace aurora::guard
