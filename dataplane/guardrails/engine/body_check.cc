#include "dataplane/guardrails/engine/body_check.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "dataplane/guardrails/content/files.h"
#include "dataplane/guardrails/content/uploads.h"
#include "dataplane/guardrails/engine/clean_messages.h"
#include "dataplane/guardrails/engine/conversation.h"
#include "dataplane/guardrails/engine/labels.h"
#include "dataplane/guardrails/engine/withholding.h"
#include "dataplane/http/payload/sse.h"
#include "shared/base/short_text.h"

namespace aurora::guard {
namespace {

bool TooManyMessages(const Checks& checks, size_t messages, Report& report) {
  for (const Guardrail* guardrail : checks.lengths) {
    if (guardrail->messages_max > 0 && messages > static_cast<size_t>(guardrail->messages_max)) {
      report.blocked = guardrail;
      return true;
    }
  }
  return false;
}

// All that the result of a check depends on besides the bytes of the text.
uint32_t ReadingOf(const Text& text) {
  const auto [json, system, thinking, reasoning, keyword, embedded] = text.traits;  // a new trait must get a bit
  uint32_t form = 0;
#pragma GCC unroll 8
  for (const bool bit :
       {json, system || embedded, thinking, reasoning, keyword, text.escaped, text.base64, text.wrapped}) {
    form = form << 1 | (bit ? 1 : 0);
  }
  return form;
}

// Only a name shows that {"password":"x7Kq9"} has a secret. "": the text is too long or too short to need one.
// Requires: `text` is an element of Texts::list.
std::string_view MemberNameOf(const Text& text) {
  constexpr size_t kValueBytesMin = 4;
  constexpr size_t kValueBytesMax = 1024;
  const bool fits = text.content.size() >= kValueBytesMin && text.content.size() <= kValueBytesMax;
  return text.named && fits ? std::prev(&text)->content : "";
}

// Some of the short texts of one body that have passed all stages. The calls of a tool repeat the names of its
// arguments, and often their values.
class PassedShortTexts {
 public:
  bool Contains(const Text& text) const {
    const Text* const passed = IsShort(text) ? texts_[PlaceOf(text.content)] : nullptr;
    return passed != nullptr && EqualShort(passed->content, text.content) && ReadingOf(*passed) == ReadingOf(text);
  }
  // `text` must outlive this object.
  void Add(const Text& text) {
    if (IsShort(text)) {
      texts_[PlaceOf(text.content)] = &text;
    }
  }

 private:
  static constexpr size_t kPlaces = 32;

  static bool IsShort(const Text& text) {
    return !text.content.empty() && text.content.size() < CleanTexts::kTextBytesMin;
  }
  static size_t PlaceOf(std::string_view text) { return (text.size() + static_cast<uint8_t>(text.back())) % kPlaces; }

  std::array<const Text*, kPlaces> texts_{};
};

// Checks the texts of one JSON body, form or file.
class BodyCheck {
 public:
  BodyCheck(const Plan& plan, bool output, Workspace& work, Edits& edits, Report& report)
      : plan_(plan),
        output_(output),
        checks_(output ? plan.output : plan.input),
        work_(work),
        edits_(edits),
        report_(report),
        messages_(checks_, report.embeds ? std::string_view() : report.tenant, work) {}

  // False: a guardrail blocks the body.
  bool Run(Form form, std::string_view body) {
    if (!FindBodyTexts(form, body)) {
      return Unreadable(plan_, output_, output_ ? cause::kUnknownResponse : cause::kUnknownBody, report_);
    }
    if (respelled_.has_value()) {
      return true;
    }
    // If what cannot be read may pass, the other texts are still checked.
    if ((work_.texts.HasUnread() && !CheckUnread(plan_, output_, work_.texts, report_)) || !CheckFiles()) {
      return false;
    }
    if (plan_.numbers && !output_ && ContinuesStoredConversation(root_)) {
      report_.originals.StopNumbering();
    }
    report_.continues |= plan_.remembers && NamesStoredConversation(root_);
    report_.uploads_batch = work_.texts.batch;
    report_.checked = true;
    if (!output_ && TooManyMessages(checks_, work_.texts.messages, report_)) {
      return false;
    }
    int64_t characters = 0;
    for (const Text& text : work_.texts.list) {
      if (work_.StopsAt(text.content.size()) ||
          (!checks_.lengths.empty() && !(output_ && text.wrapped) &&
           !CheckLength(checks_, PlainOf(text, work_.plain), characters, report_)) ||
          (!text.quote && !CheckText(text))) {
        return false;
      }
    }
    if (output_ && !CheckQuotes()) {
      return false;
    }
    if (!CheckLabels()) {
      return false;
    }
    messages_.Remember();
    if (!edits_.empty()) {
      edits_.HideLogprobs(work_.texts);
      report_.originals.shifts().MoveCitations(document_, edits_);
    }
    return true;
  }

  // Of a download: its lines are independent results.
  bool by_line() const { return by_line_; }
  // Set if Run has checked nothing, because this form of the body must take its place.
  std::optional<std::string>& respelled() { return respelled_; }

 private:
  Conversation& conversation() { return conversation_.has_value() ? *conversation_ : conversation_.emplace(root_); }

  bool CheckFiles() {
    return work_.texts.binaries.empty() || (output_ ? CheckResponseFiles(plan_, work_.texts, report_)
                                                    : CheckRequestFiles(plan_, work_.texts, root_, edits_, report_));
  }

  // False: the check was cancelled.
  bool CheckLabels() {
    for (const RequestLabel& label : work_.texts.labels) {
      if (work_.StopsAt(label.text.content.size())) {
        return false;
      }
      if (HideInLabel(checks_, label, edits_, report_)) {
        messages_.Exclude(label.text);
      }
    }
    return true;
  }

  bool CheckQuotes() {
    for (const Text& text : work_.texts.list) {
      if (text.quote && report_.hid_text) {
        edits_.Replace(text, PlainOf(text, work_.plain), "");
      } else if (text.quote && !CheckText(text)) {
        return false;
      }
    }
    return true;
  }

  // False: the body has no form that is known here.
  bool FindBodyTexts(Form form, std::string_view body) {
    work_.texts.Clear();
    const bool plain = form == Form::kText || (form == Form::kFile && !output_);
    const dialect::Json root = !plain && messages_.Parse(body) ? AsDocument(work_.json.root()) : dialect::Json();
    root_ = form == Form::kBody && !output_ ? root : dialect::Json();
    document_ = root;
    respelled_ = Respelled(root, body);
    if (respelled_.has_value()) {
      return true;
    }
    const bool known = FindContentTexts(output_, form, body, root, work_.texts);
    if (report_.embeds) {
      work_.texts.MarkAsEmbedded(0);
    }
    if (root) {
      messages_.CollectNew();
    }
    const std::vector<Text>& texts = work_.texts.list;
    report_.plain_text = output_ && texts.size() == 1 && texts[0].plain && texts[0].content.size() == body.size();
    by_line_ = !root && !report_.plain_text;
    return known;
  }

  // Nothing: the text is not remembered by itself.
  std::optional<CleanTexts::Fingerprint> FingerprintOf(const Text& text) const {
    if (checks_.clean == nullptr || report_.tenant.empty() || text.content.size() < CleanTexts::kTextBytesMin ||
        (!messages_.resent() && messages_.Covers(text))) {
      return std::nullopt;
    }
    return checks_.clean->FingerprintOf({checks_.number, ReadingOf(text), report_.tenant}, text.content);
  }

  // As Checks::CountPassing, and remembers the result. So a text with PII is not searched for patterns in every turn.
  size_t CountPassing(const Text& text, std::string_view plain, const CleanTexts::Fingerprint& fingerprint) {
    const size_t stages = checks_.stages.size();
    for (size_t left = 1; left < stages; ++left) {
      if (checks_.clean->Contains(fingerprint.Except(left))) {
        return stages - left;
      }
    }
    const size_t passing = checks_.CountPassing(plain, text.traits);
    if (passing == stages ? !messages_.Covers(text) : passing > 0) {
      checks_.clean->Add(fingerprint.Except(stages - passing));
    }
    return passing;
  }

  [[gnu::noinline]] bool IsFoundByName(const Text& text) {
    const std::string_view name = MemberNameOf(text);
    return !name.empty() && std::ranges::any_of(checks_.stages, [&](const auto& stage) {
      return stage->FindsByName(name, PlainOf(text, work_.plain));
    });
  }

  // Runs the stages over one text. False: it is blocked.
  bool CheckText(const Text& text) {
    if (text.base64 && !output_ && IsAmbiguousBase64(text.content)) [[unlikely]] {
      return CheckAndEncode(text);
    }
    if (text.named && checks_.reads_names && IsFoundByName(text)) {
      messages_.Exclude(text);
      return RunStages(text, PlainOf(text, work_.plain), 0);
    }
    if (short_texts_.Contains(text)) {
      return true;
    }
    messages_.Reach(text);
    const std::optional<CleanTexts::Fingerprint> fingerprint = FingerprintOf(text);
    if (fingerprint.has_value() && checks_.clean->Contains(*fingerprint)) {
      return true;
    }
    const std::string_view plain = PlainOf(text, work_.plain);
    const size_t passing =
        fingerprint.has_value() ? CountPassing(text, plain, *fingerprint) : checks_.CountPassing(plain, text.traits);
    if (passing == checks_.stages.size()) {
      short_texts_.Add(text);
      return true;
    }
    messages_.Exclude(text);
    return RunStages(text, plain, passing);
  }

  // `encodes`: the text is written again even if it has not changed.
  [[gnu::noinline]] bool RunStages(const Text& text, std::string_view plain, size_t passing, bool encodes = false) {
    if (checks_.authors != kAllAuthors && (conversation().AuthorOf(text) & checks_.authors) == 0) {
      return true;
    }
    report_.findings.MoveTo(conversation().PlaceOf(text.content));
    if (report_.found.has_value()) {
      report_.found->Search(checks_.stages, plain, text.traits, MemberNameOf(text));
    }
    report_.findings.secrets().set_in_fixed_text(text.sealed);
    if (!output_ && text.sealed) {
      return CheckUnredacted(text, plain, passing);
    }
    work_.checked.clear();
    if (!Filter(checks_, text.traits, passing, MemberNameOf(text)).Push(plain, true, work_.checked, report_)) {
      return Withhold(text, plain);
    }
    if (work_.checked != plain || encodes) {
      report_.originals.shifts().AssignToWhole(text.content);
      edits_.Replace(text, plain, work_.checked);
      report_.may_be_reshaped |= encodes || text.MayChangeShape();
    }
    return true;
  }

  bool Withhold(const Text& text, std::string_view plain) {
    return root_ && WithholdText(text, plain, conversation(), edits_, report_);
  }

  // The provider gets what was checked, in a spelling that all decoders read alike.
  bool CheckAndEncode(const Text& file) {
    messages_.Reach(file);
    messages_.Exclude(file);
    return RunStages(file, PlainOf(file, work_.plain), 0, true);
  }

  // Signed reasoning is sent as it is, so a redaction must hide nothing of it from a later stage.
  bool CheckUnredacted(const Text& text, std::string_view plain, size_t stage) {
    for (; stage < checks_.stages.size(); ++stage) {
      work_.checked.clear();
      if (!Filter(checks_, text.traits, stage).Push(plain, true, work_.checked, report_) && !Withhold(text, plain)) {
        return false;
      }
    }
    return true;
  }

  const Plan& plan_;
  const bool output_;
  const Checks& checks_;
  Workspace& work_;
  Edits& edits_;
  Report& report_;
  dialect::Json document_;
  dialect::Json root_;  // of a request that may be a conversation
  std::optional<Conversation> conversation_;
  CleanMessages messages_;
  PassedShortTexts short_texts_;  // of work_.texts
  std::optional<std::string> respelled_;
  bool by_line_ = false;
};

// Whether all edits lie inside the arrays of the conversation, and are few enough for a loop to apply them.
bool AreInConversation(const std::vector<Edits::Edit>& edits, dialect::Json body) {
  constexpr size_t kEditsMax = 1024;
  if (edits.size() > kEditsMax) {
    return false;
  }
  size_t inside = 0;
  for (const std::string_view name : {"messages", "input", "contents", "system", "tools"}) {
    if (const dialect::Json list = body[name]; list.is_array()) {
      inside += static_cast<size_t>(std::ranges::count_if(edits, [raw = list.raw()](const Edits::Edit& edit) {
        return edit.old.data() > raw.data() && edit.old.data() + edit.old.size() < raw.data() + raw.size();
      }));
    }
  }
  return inside == edits.size();
}

// An answer that is a JSON list of a stream's events, as Google sends it without alt=sse. Appends its new form.
bool CheckList(const Plan& plan, std::string_view body, Workspace& work, std::string& out, Report& report) {
  constexpr std::string_view kBegin = "data: ";
  constexpr std::string_view kEnd = "\n\n";
  if (!work.json.Parse(body) || !work.json.root().is_array()) {
    const bool passes = Unreadable(plan, true, cause::kUnknownResponse, report);
    out += passes ? body : "";
    return passes;
  }
  std::vector<std::string> elements;  // the check needs the parser for itself
  for (const dialect::Json element : work.json.root()) {
    elements.emplace_back(element.raw());
  }
  if (elements.empty()) {  // a list of numbers is one value
    out += body;
    return true;
  }
  StreamCheck check(plan, work);
  std::string events;
  for (const std::string& element : elements) {
    const std::string raw = std::string(kBegin) + element + std::string(kEnd);
    if (!check.TakeData(raw, std::string_view(raw).substr(kBegin.size(), element.size()), events, report)) {
      return false;
    }
  }
  if (!check.End(events, report)) {
    return false;
  }
  out += '[';
  std::string_view rest = events;
  while (rest.starts_with(kBegin)) {
    const size_t end = rest.find("\n\ndata: ");
    const size_t size = end == std::string_view::npos ? rest.size() - kEnd.size() : end;
    out += out.size() > 1 ? "," : "";
    out += rest.substr(kBegin.size(), size - kBegin.size());
    rest.remove_prefix(size + kEnd.size());
  }
  out += ']';
  return true;
}

bool CheckStream(StreamCheck check, std::string_view events, const Workspace& work, std::string& out, Report& report) {
  llm::SseSplitter splitter;
  std::string scratch;
  while (!events.empty()) {
    const std::string_view raw = events.substr(0, splitter.Next(events).bytes);
    events.remove_prefix(raw.size());
    scratch.resize(raw.size());
    if (work.stopped() || !check.Take(steps::ParseEvent(raw, scratch.data()), out, report)) {
      return false;
    }
  }
  std::string rest;
  const bool passed = check.End(rest, report);
  const bool open_line = !rest.empty() && !rest.starts_with('\0') && !out.ends_with("\n\n");
  out += open_line ? "\n\n" : "";
  out += rest;
  return passed;
}

std::string ChangedLines(std::string_view before, std::string_view after) {
  const auto take_line = [](std::string_view& text) {
    const size_t end = text.find('\n');
    const std::string_view line = end == std::string_view::npos ? text : text.substr(0, end + 1);
    text.remove_prefix(line.size());
    return line;
  };
  std::string changed;
  while (!after.empty()) {
    if (const std::string_view line = take_line(after); line != take_line(before)) {
      changed += line;
    }
  }
  return changed;
}

// Remaining tokens reveal a redacted text. The output is searched, so it does not matter how the input was parsed.
bool CheckRemainingTokens(const Plan& plan, std::string_view changed, Report& report) {
  return !HasTokenList(changed) || Unreadable(plan, true, cause::kTokenCopy, report);
}

// A check of events moves text from one to the next, so the document changes only if a match spans events.
bool CheckEmbeddedEvents(const Plan& plan, std::string_view text, Workspace& work, std::optional<std::string>& out,
                         Report& report) {
  const bool redacted_before = std::exchange(report.redacted, false);
  const bool passed =
      CheckStream(StreamCheck(plan, work, StreamCheck::Source::kDocument), text, work, out.emplace(), report);
  if (!report.redacted) {
    out.reset();
  }
  report.redacted = report.redacted || redacted_before;
  return passed && (!out.has_value() || CheckRemainingTokens(plan, *out, report));
}

}  // namespace

dialect::Json AsDocument(dialect::Json root) {
  return root.kind() == dialect::JsonKind::kNumber ? dialect::Json() : root;
}

std::optional<std::string> Respelled(dialect::Json root, std::string_view content) {
  std::optional<std::string> respelled;
  Edits spelling;
  if (root) {
    Respell(root, spelling);
  }
  if (!spelling.empty()) {
    spelling.Apply(content, respelled.emplace());
  }
  return respelled;
}

bool FindContentTexts(bool output, Form form, std::string_view content, dialect::Json root, Texts& out) {
  if (form == Form::kFile && !output) {
    FindPlainFileTexts(content, out);
    return true;
  }
  const bool file = form == Form::kFile || (form == Form::kStored && !root.is_object());
  out.download = output && (file || !root || root["custom_id"]);
  if (root) {
    file ? FindJsonFileTexts(root, out) : FindTexts(root, output, out);
    if (form == Form::kMcp) {
      std::ranges::for_each(out.list, [](Text& text) { text.sealed = false; });
    }
    return true;
  }
  if (form == Form::kText) {
    out.list.push_back({.content = content, .plain = true});
    return true;
  }
  if (form == Form::kStored || form == Form::kFile) {
    FindFileTexts(content, out);
    return true;
  }
  return output ? FindDownloadTexts(content, out) : FindFormTexts(content, out);
}

// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
bool CheckWhole(const Plan& plan, bool output, Form form, std::string_view content, Workspace& work,
                std::optional<std::string>& out, Report& report) {
  if (form == Form::kStream) {
    return CheckStream(StreamCheck(plan, work), content, work, out.emplace(), report);
  }
  if (form == Form::kEvents) {
    return CheckEmbeddedEvents(plan, content, work, out, report);
  }
  if (output && form == Form::kBody && MayBeList(content)) {
    return CheckList(plan, content, work, out.emplace(), report);
  }
  Edits edits;
  BodyCheck check(plan, output, work, edits, report);
  bool passed = check.Run(form, content);
  if (std::optional<std::string>& respelled = check.respelled(); respelled.has_value()) {
    passed = CheckWhole(plan, output, form, *respelled, work, out, report);
    if (!output && !out.has_value()) {  // the translator must read what was checked
      out = std::move(respelled);
    }
  }
  if (passed && !edits.empty()) {
    edits.Apply(content, out.emplace());
    if (work.texts.download) {
      passed = check.by_line() ? CheckRemainingTokens(plan, ChangedLines(content, *out), report)
                               : CheckRemainingTokens(plan, *out, report);
    }
  }
  return passed;
}

bool CheckRequest(const Plan& plan, std::string_view body, Workspace& work, Edits& edits,
                  std::optional<std::string>& out, Report& report) {
  BodyCheck check(plan, false, work, edits, report);
  if (!check.Run(Form::kBody, body)) {
    return false;
  }
  if (check.respelled().has_value()) {
    return CheckWhole(plan, false, Form::kBody, body, work, out, report);
  }
  if (!edits.empty() && !AreInConversation(edits.Sorted(), work.json.root())) {
    std::exchange(edits, {}).Apply(body, out.emplace());
  }
  return true;
}

}  // namespace aurora::guard
