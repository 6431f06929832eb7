#include "dataplane/guardrails/engine/body_check.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "dataplane/guardrails/content/uploads.h"
#include "dataplane/http/payload/sse.h"

namespace aurora::guard {
namespace {

bool TooManyMessages(const Checks& checks, dialect::Json body, Report& report) {
  for (const Guardrail* guardrail : checks.lengths) {
    if (guardrail->messages_max > 0 && CountMessages(body) > static_cast<size_t>(guardrail->messages_max)) {
      report.blocked = guardrail;
      return true;
    }
  }
  return false;
}

// False: the body has no form that is known here.
bool FindBodyTexts(bool output, Form form, std::string_view body, Workspace& work) {
  work.texts.Clear();
  if (work.json.Parse(body)) {
    FindTexts(work.json.root(), output, work.texts);
    return true;
  }
  if (form == Form::kStored) {
    FindFileTexts(body, work.texts);
    return true;
  }
  return output ? FindDownloadTexts(body, work.texts) : FindFormTexts(body, work.texts);
}

// Nothing: the text is not remembered.
std::optional<CleanTexts::Fingerprint> FingerprintOf(const Checks& checks, const Text& text, Workspace& work,
                                                     const Report& report) {
  if (checks.clean == nullptr || report.tenant.empty() || text.content.size() < CleanTexts::kTextBytesMin) {
    return std::nullopt;
  }
  const auto [json, system, thinking] = text.traits;  // a new trait must get a bit
  uint32_t form = 0;
  for (const bool bit : {json, system, thinking, text.escaped, text.base64}) {
    form = form << 1 | (bit ? 1 : 0);
  }
  return checks.clean->FingerprintOf({checks.number, form, report.tenant}, text.content, work.sha256);
}

// Runs the stages over one text. False: it is blocked.
bool CheckText(const Checks& checks, const Text& text, bool may_change, Workspace& work, Edits& edits, Report& report) {
  const std::optional<CleanTexts::Fingerprint> fingerprint = FingerprintOf(checks, text, work, report);
  if (fingerprint.has_value() && checks.clean->Contains(*fingerprint)) {
    return true;
  }
  const std::string_view plain = PlainOf(text, work.plain);
  const size_t passing = checks.CountPassing(plain, text.traits);
  if (passing == checks.stages.size()) {
    if (fingerprint.has_value()) {
      checks.clean->Add(*fingerprint);
    }
    return true;
  }
  work.checked.clear();
  if (!Filter(checks, text.traits, passing).Push(plain, true, work.checked, report)) {
    return false;
  }
  if (may_change && work.checked != plain) {
    edits.Replace(text, plain, work.checked);
  }
  return true;
}

// Checks the texts that were found in one JSON body, form or file. Appends nothing if no text changes.
bool CheckTexts(const Plan& plan, bool output, std::string_view body, Workspace& work, std::string& out,
                Report& report) {
  const Checks& checks = output ? plan.output : plan.input;
  // If what cannot be read may pass, the other texts are still checked.
  if (work.texts.unreadable && !Unreadable(plan, output, report)) {
    return false;
  }
  report.checked = true;
  if (!output && work.json.root() && TooManyMessages(checks, work.json.root(), report)) {
    return false;
  }
  Edits edits;
  int64_t characters = 0;
  for (const Text& text : work.texts.list) {
    if (work.stopped() ||
        (!checks.lengths.empty() && !CheckLength(checks, PlainOf(text, work.plain), characters, report)) ||
        !CheckText(checks, text, output || !text.sealed, work, edits, report)) {
      return false;
    }
  }
  if (!edits.empty()) {
    edits.HideLogprobs(work.texts);
    edits.Apply(body, out);
  }
  return true;
}

// An answer that is a JSON list of a stream's events, as Google sends it without alt=sse. Appends its new form.
bool CheckList(const Plan& plan, std::string_view body, Workspace& work, std::string& out, Report& report) {
  constexpr std::string_view kBegin = "data: ";
  constexpr std::string_view kEnd = "\n\n";
  if (!work.json.Parse(body) || !work.json.root().is_array()) {
    const bool passes = Unreadable(plan, true, report);
    out += passes ? body : "";
    return passes;
  }
  std::vector<std::string> elements;  // the check needs the parser for itself
  for (const dialect::Json element : work.json.root()) {
    elements.emplace_back(element.raw());
  }
  StreamCheck check(plan, work);
  std::string events;
  for (const std::string& element : elements) {
    const std::string raw = std::string(kBegin) + element + std::string(kEnd);
    if (!check.Take(raw, std::string_view(raw).substr(kBegin.size(), element.size()), events, report)) {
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

bool CheckStream(const Plan& plan, std::string_view events, Workspace& work, std::string& out, Report& report) {
  StreamCheck check(plan, work);
  llm::SseSplitter splitter;
  std::string scratch;
  while (!events.empty()) {
    const std::string_view raw = events.substr(0, splitter.Next(events).bytes);
    events.remove_prefix(raw.size());
    scratch.resize(raw.size());
    if (work.stopped() || !check.Take(raw, llm::ParseSseEvent(raw, scratch.data()).data, out, report)) {
      return false;
    }
  }
  return check.End(out, report);
}

}  // namespace

// NOLINTNEXTLINE(readability-function-size): its seven parameters have nothing in common
bool CheckWhole(const Plan& plan, bool output, Form form, std::string_view content, Workspace& work, std::string& out,
                Report& report) {
  if (form == Form::kStream) {
    return CheckStream(plan, content, work, out, report);
  }
  if (output && form == Form::kBody && content.find_first_not_of(" \t\r\n") == content.find('[')) {
    return CheckList(plan, content, work, out, report);
  }
  return FindBodyTexts(output, form, content, work) ? CheckTexts(plan, output, content, work, out, report)
                                                    : Unreadable(plan, output, report);
}

}  // namespace aurora::guard
