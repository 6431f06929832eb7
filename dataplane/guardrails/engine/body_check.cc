#include "dataplane/guardrails/engine/body_check.h"

#include <algorithm>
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
    const std::string_view plain = PlainOf(text, work.plain);
    if (work.stopped() || !CheckLength(checks, plain, characters, report)) {
      return false;
    }
    work.checked.clear();
    if (!Filter(checks, text.traits).Push(plain, true, work.checked, report)) {
      return false;
    }
    if (work.checked != plain && !(text.sealed && !output)) {
      edits.Replace(text, plain, work.checked);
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
