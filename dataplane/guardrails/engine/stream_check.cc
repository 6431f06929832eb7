#include "dataplane/guardrails/engine/stream_check.h"

#include <algorithm>
#include <optional>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/engine/event_lines.h"
#include "dataplane/http/payload/frame.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kDataField = "data: ";

int64_t CountCharacters(std::string_view text) {
  return std::count_if(text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; });
}

// The line that names the event: "event: content_block_delta"; "": there is none. JSON has no line break in a string,
// so no text looks like it.
std::string_view NameLine(std::string_view raw) {
  const size_t at = raw.starts_with("event:") ? 0 : raw.find("\nevent:") + 1;
  return at == 0 && !raw.starts_with("event:") ? "" : raw.substr(at, raw.find_first_of("\r\n", at) - at);
}

// Whether AppendEscaped writes the text of this string with the same escapes.
bool HasOnlyOwnEscapes(std::string_view content) {
  for (size_t at = 0; at + 1 < content.size(); ++at) {
    if (content[at] == '\\' && content[++at] != 'n' && content[at] != '"' && content[at] != '\\') {
      return false;
    }
  }
  return true;
}

bool IsDone(std::string_view data) {
  constexpr std::string_view kDone = "[DONE]";
  return data.starts_with(kDone) && data.find_first_not_of(" \t\r\n", kDone.size()) == std::string_view::npos;
}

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

std::string_view PlainOf(const Text& text, std::string& memory) {
  if (!text.escaped && !text.base64) {
    return text.content;
  }
  memory.clear();
  if (text.base64) {
    AppendFromBase64(memory, text.content);
  } else {
    dialect::AppendUnescaped(memory, text.content);
  }
  return memory;
}

bool CheckLength(const Checks& checks, std::string_view plain, int64_t& characters, Report& report) {
  if (checks.lengths.empty()) {
    return true;
  }
  characters += CountCharacters(plain);
  for (const Guardrail* guardrail : checks.lengths) {
    if (guardrail->characters_max > 0 && characters > guardrail->characters_max) {
      report.blocked = guardrail;
      return false;
    }
  }
  return true;
}

bool Unreadable(const Plan& plan, bool output, Report& report) {
  for (const GuardrailPtr& guardrail : plan.guardrails) {
    if (guardrail->type == Type::kSystemPrompt || !(output ? guardrail->output : guardrail->input)) {
      continue;
    }
    if (!report.Fail(*guardrail)) {
      return false;
    }
  }
  return true;
}

struct StreamCheck::Event {
  dialect::Json json;
  uint64_t group;
  bool last;
  const Envelope& envelope;
  bool error = false;  // its length is not that of the response
};

StreamCheck::Envelope::Envelope(std::string_view raw, std::string_view data) : frame(raw.starts_with('\0')) {
  if (frame) {
    before = raw.substr(0, static_cast<size_t>(data.data() - raw.data()));
  } else if (const std::string_view line = NameLine(raw); !line.empty()) {
    before = std::string(line) + "\n" + std::string(kDataField);
  } else {
    before = kDataField;
  }
}

void StreamCheck::Envelope::AppendEdited(std::string_view raw, std::string_view data, Edits& edits,
                                         std::string& out) const {
  if (edits.empty()) {
    out += raw;
  } else if (!frame && data.data() >= raw.data() && data.data() < raw.data() + raw.size()) {
    edits.Apply(raw, out);
  } else {
    const size_t begin = out.size();
    out += before;
    const size_t body = out.size();
    edits.Apply(data, out);
    std::replace(out.begin() + static_cast<ptrdiff_t>(body), out.end(), '\n', ' ');
    Close(begin, out);
  }
}

void StreamCheck::Envelope::Close(size_t begin, std::string& out) const {
  if (frame) {
    llm::EndFrame(begin, out);
  } else {
    out += "\n\n";
  }
}

bool StreamCheck::Part::EndsWith(uint64_t ended) const {
  return ended == kEverything || ended == group || ended == id;
}

// Null: too many texts are open, or the event that would carry the rest of this one is too large.
StreamCheck::Part* StreamCheck::PartOf(const Event& event, const Text& text) {
  constexpr size_t kFrameBytesMax = 8192;
  for (const auto& part : parts_) {
    if (part->id == text.stream) {
      return part.get();
    }
  }
  if (parts_.size() == kPartsMax || (!event.last && ++opened_ > kPartsMax)) {
    return nullptr;
  }
  const Envelope envelope = event.last ? Envelope("", "") : event.envelope;
  auto part =
      std::make_unique<Part>(Part{text.stream, event.group, StreamFilter(plan_.output, text.traits), envelope, {}, {}});
  if (!event.last) {
    WriteFrame(event.json, text.content, part->front, part->back);
    if (part->envelope.before.size() + part->front.size() > kFrameBytesMax) {
      return nullptr;
    }
    if (event.json["type"].text().ends_with("start")) {
      MakeContinue(part->envelope.before);
      MakeContinue(part->front);
    }
  }
  return parts_.emplace_back(std::move(part)).get();
}

bool StreamCheck::IsFinished(uint64_t id) const {
  return finished_.size() == kFinishedMax || finished_.contains(id);
}

void StreamCheck::NoteFinished(const Part& part) {
  const bool searched = !plan_.output.stages.empty() || !plan_.output.judges.empty();
  if (part.has_text && searched && source_ == Source::kStream && !IsFinished(part.id)) {
    finished_.insert(part.id);
  }
}

// Writes what may go on of the text to the workspace.
bool StreamCheck::CheckPart(const Event& event, const Text& text, std::string_view plain, Report& report) {
  // The end of a finished text has gone out without waiting for more.
  if (!plain.empty() && IsFinished(text.stream) && !Unreadable(plan_, true, report)) {
    return false;
  }
  Part* part = PartOf(event, text);
  if (part == nullptr) {
    work_->checked = plain;
    return Unreadable(plan_, true, report);
  }
  // Google's calls in the format of Chat Completions come whole, and all have the same index or none.
  const bool whole = !part->has_text && text.traits.json && plain.starts_with('{') && dialect::JsonTree().Parse(plain);
  part->has_text = part->has_text || !plain.empty();
  if (!CheckLength(plan_.output, plain, characters_, report) ||
      !part->filter.Push(plain, event.last || whole, work_->checked, report)) {
    return false;
  }
  if (event.last && !whole) {
    NoteFinished(*part);
  }
  if (event.last || whole) {
    std::erase_if(parts_, [part](const auto& one) { return one.get() == part; });
  }
  return true;
}

// Checks one text of an event, and replaces it by what may go on.
bool StreamCheck::Check(const Event& event, const Text& text, Edits& edits, Report& report) {
  const std::string_view plain = PlainOf(text, work_->plain);
  work_->checked.clear();
  const bool passed = text.stream != 0
                          ? CheckPart(event, text, plain, report)
                          : (event.error || CheckLength(plan_.output, plain, whole_characters_, report)) &&
                                Filter(plan_.output, text.traits).Push(plain, true, work_->checked, report);
  if (!passed) {
    return false;
  }
  if (work_->checked != plain) {
    edits.Replace(text, plain, work_->checked);
  }
  return true;
}

// Ends the texts of a group. What was kept of them goes out in events of its own.
bool StreamCheck::Finish(uint64_t group, bool final, std::string& out, Report& report) {
  for (const auto& part : parts_) {
    if (!part->EndsWith(group)) {
      continue;
    }
    work_->checked.clear();
    if (!part->filter.Push("", true, work_->checked, report)) {
      return false;
    }
    if (final || group == kEverything) {  // a block's index may be used again for a new block
      NoteFinished(*part);
    }
    if (!work_->checked.empty()) {
      const size_t begin = out.size();
      out += part->envelope.before;
      out += part->front;
      dialect::AppendEscaped(out, work_->checked);
      out += part->back;
      part->envelope.Close(begin, out);
    }
  }
  std::erase_if(parts_, [group](const auto& part) { return part->EndsWith(group); });
  return true;
}

// An event that cannot be read goes on as it is, unless a guardrail blocks such texts.
bool StreamCheck::TakeUnread(std::string_view raw, std::string& out, Report& report) const {
  if (!Unreadable(plan_, true, report)) {
    return false;
  }
  out += raw;
  return true;
}

bool StreamCheck::Take(const steps::Event& event, std::string& out, Report& report) {
  if (source_ == Source::kDocument) [[unlikely]] {
    return TakeEmbedded(event, out, report);
  }
  if (const std::string_view content = shape_.TextOf(event.raw); !content.empty()) {
    return TakeRepeated(event.raw, content, out, report);
  }
  shape_.Forget();
  if (event.has_foreign_line && !Unreadable(plan_, true, report)) {
    return false;
  }
  const std::optional<std::string> kept = WithoutRejectedLines(plan_.output, event);
  if (!kept.has_value()) [[likely]] {
    return TakeData(event.raw, event.data, out, report);
  }
  report.redacted = true;
  std::string scratch(kept->size(), '\0');
  const steps::Event rest = steps::ParseEvent(*kept, scratch.data());
  const bool passed = TakeData(rest.raw, rest.data, out, report);
  shape_.Forget();
  return passed;
}

bool StreamCheck::TakeEmbedded(const steps::Event& event, std::string& out, Report& report) {
  const auto readable = [this](std::string_view data) { return IsDone(data) || work_->json.Parse(data); };
  if (event.raw.starts_with('\0') || readable(event.data)) {
    return TakeData(event.raw, event.data, out, report);
  }
  // Some clients read each line of data by itself.
  for (std::string_view rest = event.raw; !rest.empty();) {
    const std::string_view line = rest.substr(0, llm::FirstLine(rest).size() + 1);
    rest.remove_prefix(line.size());
    const std::string_view field = line.substr(std::min(line.find_first_not_of(" \t\xEF\xBB\xBF"), line.size()));
    const std::string_view data = field.starts_with("data:") ? llm::FirstLine(field).substr(sizeof "data") : "";
    if (!readable(data)) {
      out += line;
    } else if (!TakeData(line, data, out, report)) {
      return false;
    }
  }
  return true;
}

// The event is like the one before it, but for the content of one string.
bool StreamCheck::TakeRepeated(std::string_view raw, std::string_view content, std::string& out, Report& report) {
  const Text text{.content = content, .escaped = content.find('\\') != std::string_view::npos};
  const std::string_view plain = PlainOf(text, work_->plain);
  work_->checked.clear();
  continued_->has_text = true;
  if (!CheckLength(plan_.output, plain, characters_, report) ||
      !continued_->filter.Push(plain, false, work_->checked, report)) {
    return false;
  }
  if (work_->checked == plain) {
    out += raw;
  } else if (text.escaped && !HasOnlyOwnEscapes(content)) {
    Edits edits;
    edits.Replace(text, plain, work_->checked);
    edits.Apply(raw, out);
  } else {
    const auto begin = static_cast<size_t>(content.data() - raw.data());
    out += raw.substr(0, begin);
    dialect::AppendEscaped(out, work_->checked);
    out += raw.substr(begin + content.size());
  }
  return true;
}

void StreamCheck::LearnShape(std::string_view raw, const EventTexts& read) {
  const Texts& others = work_->texts;
  if (read.parts.size() != 1 || read.parts.front().last || !read.ended.empty() || !others.list.empty() ||
      !others.logprobs.empty() || others.unreadable) {
    return;
  }
  const Text& text = read.parts.front().text;
  const auto part = std::ranges::find_if(parts_, [&text](const auto& one) { return one->id == text.stream; });
  if (part != parts_.end() && !IsFinished(text.stream)) {
    continued_ = part->get();
    shape_.Learn(raw, text.content);
  }
}

bool StreamCheck::TakeData(std::string_view raw, std::string_view data, std::string& out, Report& report) {
  const bool framed = raw.starts_with('\0');
  const llm::Frame frame = framed ? llm::ReadFrame(raw) : llm::Frame();
  if (framed && !frame.valid) {
    return TakeUnread(raw, out, report);
  }
  if (frame.exception && !Finish(kEverything, false, out, report)) {
    return false;
  }
  if (data.empty()) {
    out += raw;
    return true;
  }
  if (IsDone(data)) {
    if (!Finish(kEverything, false, out, report)) {
      return false;
    }
    out += raw;
    return true;
  }
  if (!work_->json.Parse(data)) {
    return TakeUnread(raw, out, report);
  }
  work_->texts.Clear();
  EventTexts read;
  const dialect::Json root = work_->json.root();
  ReadEvent(root, frame.type, items_, read, work_->texts);
  if (source_ == Source::kStream && work_->texts.unreadable && !Unreadable(plan_, true, report)) {
    return false;
  }
  report.checked = true;
  opened_ = 0;
  whole_characters_ = 0;
  Edits edits;
  const Envelope envelope(raw, data);
  for (const EventTexts::Part& part : read.parts) {
    if (!Check({root, part.group, part.last, envelope}, part.text, edits, report)) {
      return false;
    }
  }
  for (const uint64_t group : read.ended) {
    if (!Finish(group, read.final, out, report)) {
      return false;
    }
  }
  for (const Text& text : work_->texts.list) {
    const bool in_error = !read.error.empty() && text.content.data() >= read.error.data() &&
                          text.content.data() < read.error.data() + read.error.size();
    if (!Check({root, 0, true, envelope, in_error}, text, edits, report)) {
      return false;
    }
  }
  LearnShape(raw, read);
  if (!plan_.output.stages.empty()) {
    edits.HideLogprobs(work_->texts);
  }
  envelope.AppendEdited(raw, data, edits, out);
  return true;
}

bool StreamCheck::End(std::string& out, Report& report) {
  shape_.Forget();
  return Finish(kEverything, false, out, report);
}

}  // namespace aurora::guard
