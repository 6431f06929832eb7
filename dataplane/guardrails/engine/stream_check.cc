#include "dataplane/guardrails/engine/stream_check.h"

#include <algorithm>
#include <optional>
#include <span>

#include "dataplane/base/json/json_unescape.h"
#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/guardrails/content/events.h"
#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/reasoning.h"
#include "dataplane/guardrails/engine/event_lines.h"
#include "dataplane/guardrails/engine/withholding.h"
#include "dataplane/http/payload/frame.h"

namespace aurora::guard {
namespace {

int64_t CountCharacters(std::string_view text) {
  return std::count_if(text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; });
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

// `withheld`: by the stages. Judges withhold all of a text, and must get every member that the first check has left.
bool HidesRepeats(const Checks& checks, bool withheld) {
  return checks.rereading == nullptr && ((withheld && !checks.stages.empty()) || !checks.judges.empty());
}

// `plain`: see PlainChat. Of the other protocols, only Gemini puts something behind a text that continues: a signature.
bool IsMixed(dialect::Json event, const EventTexts& read, bool plain) {
  return read.parts.size() > 1 || (event["choices"] ? !plain || scan::Contains(event.raw(), "\"function\"")
                                                    : scan::Contains(event.raw(), "ignature\""));
}

// Whether the texts before this part may have to yield to it.
bool MayEndOthers(const EventTexts& read, const OpenText& text, std::string_view part, const EventQueue& queue) {
  return ((read.in_turn && text.bytes == 0) || queue.has_gaps()) && (!part.empty() || text.traits.json);
}

}  // namespace

std::string_view PlainOf(const Text& text, std::string& memory) {
  if (text.wrapped) [[unlikely]] {
    return memory = ReasoningIn(text.content);
  }
  if (!text.escaped && !text.base64) {
    return text.content;
  }
  if (!text.base64) {
    return dialect::UnescapeInto(memory, text.content);
  }
  memory.clear();
  AppendFromBase64(memory, text.content);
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

// Gives the beginning of what the filter has just released to earlier events.
void StreamCheck::FillGaps(const OpenText& text, std::string_view content, size_t plain_bytes, bool ends) {
  if (!queues_ || (plain_bytes == 0 && !ends)) {
    return;
  }
  size_t due = plain_bytes + (mixed_ ? 0 : queue_.TakeOver(text.id));
  using Next = EventQueue::Next;
  const auto earlier = std::ranges::find(shortfalls_, text.id, &Shortfall::text);
  if (earlier != shortfalls_.end()) {
    due += earlier->bytes;
    shortfalls_.erase(earlier);
  }
  queue_.Fill(text.id, text.changed, work_->checked,
              !ends      ? Next::kMore
              : due == 0 ? Next::kNothing
                         : Next::kLastEvent);
  if (!ends) {
    const size_t held = text.changed ? text.filter->held_bytes() : due - std::min(due, work_->checked.size());
    shortfalls_.push_back({text.id, held, content.data() + content.size()});
  }
}

// The current event has been queued at `event_at`. `edits`: of `raw`; null: its gaps lie behind it.
void StreamCheck::AddGaps(std::string_view raw, size_t event_at, Edits* edits) {
  for (const Shortfall& shortfall : shortfalls_) {
    const OpenText* const text = texts_.Find(shortfall.text);
    if (text == nullptr || !text->rest.has_value() || shortfall.bytes == 0) {
      continue;
    }
    if (edits == nullptr) {
      queue_.Add({text->id, shortfall.bytes, queue_.size(), queue_.size(), &*text->rest});
      continue;
    }
    size_t at = event_at + static_cast<size_t>(shortfall.end - raw.data());
    for (const Edits::Edit& edit : edits->Sorted()) {
      at = edit.old.data() <= shortfall.end ? at + edit.text.size() - edit.old.size() : at;
    }
    queue_.Add({text->id, shortfall.bytes, at, event_at});
  }
  shortfalls_.clear();
}

// These two check one text of an event, and replace it by what may go on.
bool StreamCheck::CheckPart(CurrentEvent& event, const EventTexts::Part& part, Edits& edits, std::string& out,
                            Report& report) {
  const std::string_view plain = PlainOf(part.text, work_->plain);
  // The end of a finished text has gone out without waiting for more.
  if (!plain.empty() && (texts_.IsFinished(part.text.stream) || texts_.IsAmbiguous(event.read.label)) &&
      !Irregular(report)) {
    return false;
  }
  OpenText* const text = texts_.FindOrOpen(event, part);
  if (text == nullptr) {
    return Irregular(report) && CheckWholeText(part.text, true, edits, report);
  }
  const bool begins = MayEndOthers(event.read, *text, plain, queue_);
  const bool joins = text->seam.Holds(plan_.output, plain) && beginnings_.Holds(plan_.output, part, plain);
  if ((begins && !texts_.YieldTo(*text, event.read, out, report)) || (!joins && !Irregular(report))) {
    return false;
  }
  // Google's calls in the format of Chat Completions come whole, and all have the same index or none.
  const bool whole =
      text->bytes == 0 && part.text.traits.json && plain.starts_with('{') && dialect::JsonTree().Parse(plain);
  const bool ends = part.last || whole;
  if (text->bytes == 0 && !plain.empty() && !report.originals.all().empty()) {
    report.originals.shifts().BeginText(work_->json.root(), part.text);
  }
  text->Count(plain);
  work_->checked.clear();
  if (!CheckLength(plan_.output, plain, characters_, report) || !text->Push(plain, ends, work_->checked, report)) {
    return false;
  }
  text->released += work_->checked.size();
  // A repetition of a whole text is checked like any other.
  const bool complete = ends && text->bytes == plain.size();
  if (!work_->texts.list.empty() && !plain.empty() && !complete) {
    const bool withheld = !work_->checked.ends_with(plain) || (!part.last && text->released != text->bytes);
    repeats_.Add(plain, part.last ? plain.size() : text->bytes, HidesRepeats(plan_.output, withheld));
  }
  FillGaps(*text, part.text.content, plain.size(), ends);
  if (ends) {
    texts_.Close(*text, !whole);
  }
  if (work_->checked != plain) {
    edits.Replace(part.text, plain, work_->checked);
  }
  return true;
}

// `counts`: toward the length of the response.
bool StreamCheck::CheckWholeText(const Text& text, bool counts, Edits& edits, Report& report) {
  const std::string_view plain = PlainOf(text, work_->plain);
  work_->checked.clear();
  if ((counts && !text.wrapped && !CheckLength(plan_.output, plain, whole_characters_, report)) ||
      !Filter(plan_.output, text.traits).Push(plain, true, work_->checked, report)) {
    return false;
  }
  if (work_->checked != plain) {
    report.originals.shifts().AssignToWhole(text.content);
    edits.Replace(text, plain, work_->checked);
  }
  return true;
}

bool StreamCheck::CheckParts(CurrentEvent& event, Edits& edits, std::string& out, Report& report) {
  const EventTexts& read = event.read;
  if (!read.parts.empty() && !work_->texts.list.empty()) {
    repeats_.BeginEvent();
  }
  for (const EventTexts::Part& part : read.parts) {
    if (!CheckPart(event, part, edits, out, report)) {
      return false;
    }
  }
  for (const uint64_t group : read.ended) {
    beginnings_.End(group);
    if (!texts_.Finish(group, read.final, out, report)) {
      return false;
    }
  }
  if (read.adds_item && !texts_.FinishDisplaced(items_, out, report)) {
    return false;
  }
  for (const EventTexts::Part& part : read.beginnings) {
    beginnings_.Add(part.group, PlainOf(part.text, work_->plain));
  }
  return true;
}

// The match that two quotes share may still be held back, and so not be redacted yet.
bool StreamCheck::HidesQuote(std::string_view quote, const Report& report) {
  const bool joins = quotes_.Holds(plan_.output, quote);
  quotes_.Cut(quote);
  return report.hid_text || !joins;
}

bool StreamCheck::CheckWholeTexts(const CurrentEvent& event, Edits& edits, Report& report) {
  const std::string_view error = event.read.error;
  for (const Text& text : work_->texts.list) {
    const bool in_error =
        !error.empty() && text.content.data() >= error.data() && text.content.data() < error.data() + error.size();
    if ((text.quote && HidesQuote(PlainOf(text, work_->plain), report)) ||
        (!event.read.parts.empty() && repeats_.Hides(PlainOf(text, work_->plain)))) {
      edits.Replace(text, PlainOf(text, work_->plain), "");
    } else if (!CheckWholeText(text, !in_error, edits, report)) {
      return false;
    }
  }
  return true;
}

// An event that cannot be read goes on as it is, unless a guardrail blocks such texts.
bool StreamCheck::TakeUnread(std::string_view raw, std::string& out, Report& report) const {
  if (queues_) {
    out += "data: unreadable\n\n";  // no translation can read this either, so it fails the attempt
    return true;
  }
  if (!Irregular(report)) {
    return false;
  }
  out += raw;
  return true;
}

bool StreamCheck::Take(const steps::Event& event, std::string& out, Report& report) {
  if (source_ == Source::kDocument) [[unlikely]] {
    return TakeEmbedded(event, out, report);
  }
  queues_ = plan_.output.before_translation;
  if (!queues_) {
    return TakeEvent(event, out, report);
  }
  const bool passed = TakeEvent(event, queue_.bytes(), report);
  queue_.Release(out);
  return passed;
}

bool StreamCheck::TakeEvent(const steps::Event& event, std::string& out, Report& report) {
  if (const std::string_view content = shape_.TextOf(event.raw); !content.empty()) {
    return TakeRepeated(event.raw, content, out, report);
  }
  shape_.Forget();
  if (event.has_foreign_line && !queues_ && !Irregular(report)) {  // a translation drops that line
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
  continued_->Count(plain);
  if (!CheckLength(plan_.output, plain, characters_, report) ||
      !continued_->Push(plain, false, work_->checked, report)) {
    return false;
  }
  continued_->released += work_->checked.size();
  mixed_ = false;
  FillGaps(*continued_, content, plain.size(), false);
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
  AddGaps(raw, 0, nullptr);
  return true;
}

bool StreamCheck::IsReadable(dialect::Json event, const EventTexts& read) {
  // A client may ask for a stored response from any event on, and so from inside a match.
  const auto is_later = [event] {
    return (event["sequence_number"].Int().value_or(0) > 0 && !event["response"]) ||
           event["event_type"].text().ends_with(".delta");
  };
  const bool resumed = !std::exchange(begun_, true) && is_later() && read.error.empty();
  bool readable = !work_->texts.unreadable && !resumed;
  if (read.unknown) {
    seams_.BeginEvent();
    const std::span<const Text> texts = work_->texts.list;
    for (const Text& text : texts.first(std::min(texts.size(), EventSeams::kTextsMax))) {
      readable = seams_.Holds(plan_.output, PositionOf(event, text.content), PlainOf(text, work_->plain)) && readable;
    }
  }
  return readable;
}

void StreamCheck::LearnShape(std::string_view raw, const EventTexts& read) {
  const Texts& others = work_->texts;
  if (read.parts.size() != 1 || read.parts.front().last || !read.ended.empty() || !others.list.empty() ||
      !others.logprobs.empty() || others.HasUnchecked()) {
    return;
  }
  const Text& text = read.parts.front().text;
  continued_ = mixed_ && !text.traits.json ? nullptr : texts_.Find(text.stream);
  if (continued_ != nullptr && continued_->bytes > 0 && !continued_->yielded && !continued_->seam.open() &&
      !beginnings_.Precede(read.parts.front()) && !texts_.IsFinished(text.stream)) {
    shape_.Learn(raw, text.content);
  }
}

bool StreamCheck::TakeData(std::string_view raw, std::string_view data, std::string& out, Report& report) {
  const bool framed = raw.starts_with('\0');
  const llm::Frame frame = framed ? llm::ReadFrame(raw) : llm::Frame();
  if (framed && !frame.valid) {
    return TakeUnread(raw, out, report);
  }
  if (frame.exception && !texts_.Finish(kEverything, false, out, report)) {
    return false;
  }
  if (data.empty()) {
    out += raw;
    return true;
  }
  if (IsDone(data)) {
    if (!texts_.Finish(kEverything, false, out, report)) {
      return false;
    }
    out += raw;
    return true;
  }
  if (!work_->json.Parse(data)) {
    return TakeUnread(raw, out, report);
  }
  const bool corrects = source_ == Source::kStream && !framed && !plan_.output.indexes_corrected;
  return corrects ? TakeCorrected(raw, data, out, report) : TakeParsed(raw, data, frame.type, out, report);
}

bool StreamCheck::TakeCorrected(std::string_view raw, std::string_view data, std::string& out, Report& report) {
  Edits edits;
  const bool numbered = !queues_ || calls_.Assign(work_->json.root(), edits);
  if (!(indexes_.Correct(work_->json.root(), edits) && numbered) && !Irregular(report)) {
    return false;
  }
  if (edits.empty()) [[likely]] {
    return TakeParsed(raw, data, "", out, report);
  }
  std::string renumbered;
  Envelope(raw, data).AppendEdited(raw, data, edits, renumbered);
  std::string scratch(renumbered.size(), '\0');
  const steps::Event event = steps::ParseEvent(renumbered, scratch.data());
  const bool passed =
      work_->json.Parse(event.data) ? TakeParsed(event.raw, event.data, "", out, report) : TakeUnread(raw, out, report);
  shape_.Forget();
  return passed;
}

// The workspace has the tree of `data`. `frame`: see ReadEvent.
bool StreamCheck::TakeParsed(std::string_view raw, std::string_view data, std::string_view frame, std::string& out,
                             Report& report) {
  work_->texts.Clear();
  EventTexts read;
  const dialect::Json root = work_->json.root();
  ReadEvent(root, frame, items_, read, work_->texts);
  work_->texts.unreadable |= data.find("\\u00") != std::string_view::npos && NeedsRespelling(root);
  if (source_ == Source::kStream && !IsReadable(root, read) && !Irregular(report)) {
    return false;
  }
  if (source_ == Source::kStream && !CheckResponseFiles(plan_, work_->texts, report)) {
    return false;
  }
  report.checked = true;
  whole_characters_ = 0;
  mixed_ = queues_ && IsMixed(root, read, plain_chat_.Read(root, read));
  Edits edits;
  const Envelope envelope(raw, data);
  CurrentEvent event{root, frame, envelope, read, work_->texts, items_};
  if (!CheckParts(event, edits, out, report) || !CheckWholeTexts(event, edits, report)) {
    return false;
  }
  if (!plan_.only_restores || plan_.numbers || !report.originals.all().empty()) {
    edits.HideLogprobs(work_->texts);
  }
  if (!report.originals.shifts().MoveCitations(root, edits)) {
    LearnShape(raw, read);
  }
  const size_t event_at = out.size();
  envelope.AppendEdited(raw, data, edits, out);
  const bool in_place = !raw.starts_with('\0') && data.data() >= raw.data() && data.data() < raw.data() + raw.size();
  AddGaps(raw, event_at, mixed_ && in_place ? &edits : nullptr);
  return true;
}

bool StreamCheck::End(std::string& out, Report& report) {
  shape_.Forget();
  const bool passed = texts_.Finish(kEverything, false, queues_ ? queue_.bytes() : out, report);
  queue_.Release(out);
  return passed;
}

}  // namespace aurora::guard
