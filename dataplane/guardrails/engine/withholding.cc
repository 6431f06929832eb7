#include "dataplane/guardrails/engine/withholding.h"

#include <algorithm>
#include <span>
#include <vector>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/guardrails/content/files.h"
#include "shared/base/utf8.h"

namespace aurora::guard {
namespace {

using dialect::Json;

constexpr std::string_view kFileRule = "file";

std::string AsJsonString(std::string_view text) {
  std::string out = "\"";
  dialect::AppendEscaped(out, text);
  return out + '"';
}

// The user does not see what a request holds, and can learn of the gap only from the model.
std::string NoticeOf(const Guardrail& by, const std::string& reason) {
  return "[Withheld by guardrail '" + by.name + "': " + reason + " Tell the user what was withheld and why.]";
}

// The element of a list that holds a file, and the object that has the file as its member.
struct FileSite {
  Json block;
  Json holder;
  bool only_files = false;  // the list takes no text
};

// Adds a site for each of the files that lies in the value. They are in the order of the body, so it is read once.
// NOLINTNEXTLINE(misc-no-recursion): the parser bounds the depth
void FindSites(Json value, FileSite site, std::span<const std::string_view> files, std::vector<FileSite>& sites) {
  site.only_files = site.only_files || value.name() == "functionResponse" || value.name() == "function_response";
  site.holder = value;
  for (const Json below : value) {
    if (sites.size() < files.size() && LiesIn(files[sites.size()], below.raw())) {
      site.block = value.is_array() ? below : site.block;
      below.is_string() ? sites.push_back(site) : FindSites(below, site, files, sites);
    }
  }
}

// False: no text is known to fit there.
bool ReplaceFile(const FileSite& site, const std::string& notice, Edits& edits) {
  const std::string_view type = site.block["type"].text();
  const std::string text = AsJsonString(notice);
  if (site.only_files) {
    edits.Replace(site.holder.raw(), R"({"mimeType":"text/plain","data":")" + ToBase64(notice) + "\"}");
  } else if (type.ends_with("tool_result") && site.holder.name() == "source") {  // its call needs this result
    edits.Replace(site.holder.raw(), R"({"type":"text","media_type":"text/plain","data":)" + text + "}");
  } else if (!site.block.is_object() || site.block["role"] || site.block["call_id"]) {
    return false;
  } else {
    std::string block = type.empty()                 ? "{"
                        : type.starts_with("input_") ? R"({"type":"input_text",)"
                                                     : R"({"type":"text",)";
    if (const Json mark = site.block["cache_control"]) {
      block.append("\"cache_control\":").append(mark.raw()).append(",");
    }
    edits.Replace(site.block.raw(), block + "\"text\":" + text + "}");
  }
  return true;
}

// "The PDF file 'report.pdf' in messages[2]"
std::string Describe(std::string_view file, const FileSite& site, const Place& place) {
  constexpr size_t kNameBytesMax = 80;
  const bool pdf = file.starts_with("JVBERi") || file.starts_with("%PDF");
  std::string name;
  for (const Json member :
       {site.holder["filename"], site.holder["displayName"], site.block["title"], site.block["document"]["name"]}) {
    dialect::AppendUnescaped(name, name.empty() ? member.text() : "");
  }
  return std::string(name.empty() ? "A" : "The") + (pdf ? " PDF file" : " binary file") +
         (name.empty() ? "" : " '" + ValidUtf8(name.substr(0, kNameBytesMax)) + "'") +
         (place.member.empty() ? "" : " in " + place.ToString());
}

// In ascending order. A withheld file reaches no provider, which is all that `on_error: block` asks for.
enum class Strictness : uint8_t { kAllows, kFails, kWithholds, kBlocks };

Strictness StrictnessOf(const Guardrail& guardrail) {
  switch (guardrail.files) {
    case Files::kAsOnError:
      return guardrail.block_on_error ? Strictness::kFails : Strictness::kAllows;
    case Files::kAllow:
      return Strictness::kAllows;
    case Files::kWithhold:
      return Strictness::kWithholds;
    case Files::kBlock:
      break;
  }
  return Strictness::kBlocks;
}

// Null: no guardrail reads this direction.
const Guardrail* StrictestOnFiles(const Plan& plan, bool output) {
  const Guardrail* strictest = nullptr;
  for (const GuardrailPtr& one : plan.guardrails) {
    if (one->Reads(output) && (strictest == nullptr || StrictnessOf(*one) > StrictnessOf(*strictest))) {
      strictest = one.get();
    }
  }
  return strictest;
}

// For a file that is not withheld. False: blocked.
bool AllowOrBlock(const Guardrail& by, std::string_view file, const FileSite& site, Report& report) {
  if (StrictnessOf(by) == Strictness::kAllows) {
    report.skipped = &by;
    report.findings.Add(by, kFileRule, model::Effect::kAllowed);
    return true;
  }
  if (by.monitor) {
    report.findings.Add(by, kFileRule, model::Effect::kBlocked);
    return true;
  }
  report.Block(by, kFileRule);
  report.failed = by.files == Files::kAsOnError;
  const std::string remedy = " cannot be checked. Use its text instead, or ask your administrator for 'files: allow'.";
  report.cause = Describe(file, {}, report.findings.place()) + remedy;
  report.named_cause = Describe(file, site, report.findings.place()) + remedy;
  return false;
}

}  // namespace

bool WithholdText(const Text& text, std::string_view plain, Conversation& conversation, Edits& edits, Report& report) {
  const bool blocks = report.blocked->action == Action::kBlock || conversation.IsNewest(text);
  if (report.failed || (blocks && !report.blocked->monitor)) {
    return false;
  }
  const Guardrail& by = *std::exchange(report.blocked, nullptr);
  const std::string rule = std::exchange(report.rule, {});
  if (blocks) {  // A monitored conversation continues, so its first finding must not hide the later ones.
    report.findings.Add(by, rule, model::Effect::kBlocked);
    return true;
  }
  // The provider wrote signed reasoning itself, and rejects any change of it.
  report.findings.Add(by, rule, text.sealed ? model::Effect::kAllowed : model::Effect::kWithheld);
  if (!text.sealed) {
    const std::string notice = NoticeOf(by, "this text matched the rule '" + rule + "'.");
    edits.Replace(text, plain, text.traits.json ? "{\"withheld\":" + AsJsonString(notice) + "}" : notice);
    report.withheld = &by;
    report.may_be_reshaped |= text.MayChangeShape();
  }
  return true;
}

bool CheckRequestFiles(const Plan& plan, const Texts& texts, Json body, Edits& edits, Report& report) {
  const Guardrail* const by = StrictestOnFiles(plan, false);
  if (by == nullptr) {
    return true;
  }
  Conversation conversation(body);
  std::vector<FileSite> sites;
  FindSites(body, {}, texts.binaries, sites);
  sites.resize(texts.binaries.size());
  const std::string notice = NoticeOf(*by, "this file cannot be checked. Convert it to plain text to read it.");
  for (size_t i = 0; i < sites.size(); ++i) {
    const std::string_view file = texts.binaries[i];
    report.findings.MoveTo(conversation.PlaceOf(file));
    if (by->files == Files::kWithhold && !conversation.IsNewestFile(file) && ReplaceFile(sites[i], notice, edits)) {
      report.findings.Add(*by, kFileRule, model::Effect::kWithheld);
      report.withheld = by;
      report.may_be_reshaped = report.lost_files = true;
    } else if (!AllowOrBlock(*by, file, sites[i], report)) {
      return false;
    }
  }
  return true;
}

bool CheckResponseFiles(const Plan& plan, const Texts& texts, Report& report) {
  const Guardrail* const by = texts.binaries.empty() ? nullptr : StrictestOnFiles(plan, true);
  return by == nullptr || AllowOrBlock(*by, texts.binaries.front(), {}, report);
}

}  // namespace aurora::guard
