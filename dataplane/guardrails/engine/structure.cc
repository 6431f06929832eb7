#include "dataplane/guardrails/engine/structure.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "absl/strings/ascii.h"
#include "dataplane/guardrails/content/uploads.h"
#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/http/payload/form_parts.h"

namespace aurora::guard {
namespace {

// Only the content of parts is replaced, so none can vanish, and an equal count means that none is new.
auto OutlineOfForm(std::string_view body) {
  size_t parts = 0;
  bool ambiguous = false;
  std::string choices;  // they have chosen the guardrails, and how files are read
  const llm::FormEnd end = llm::ForEachFormPart(body, [&](const llm::FormPart& part) {
    ++parts;
    ambiguous |= part.ambiguous;
    if (part.name == "model" || part.name == "purpose") {
      choices.append(part.content).push_back('\0');
    }
  });
  return std::tuple(end, parts, ambiguous, choices);
}

// "file_data", "response.create", "text/plain"
bool MayBeProtocolWord(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return absl::ascii_isalnum(static_cast<uint8_t>(c)) || std::string_view("$_-./+").find(c) != std::string_view::npos;
  });
}

// Fills `work.texts`. If the request has needless escapes, it leaves them empty and returns the request without these.
[[nodiscard]] std::optional<std::string> ReadOrRespell(std::string_view request, Workspace& work) {
  Report report;
  std::optional<std::string> respelled;
  (void)CheckWhole(Plan(), false, Form::kBody, request, work, respelled, report);
  if (respelled.has_value()) {
    work.texts.Clear();  // they do not point into `request`
  }
  return respelled;
}

// False: the request has needless escapes. A checked one has none.
[[nodiscard]] bool ReadTexts(std::string_view request, Workspace& work) {
  return !ReadOrRespell(request, work).has_value();
}

// `texts`: those of the request.
auto ShapeOf(std::string_view request, const Texts& texts) {
  const auto encoded = std::ranges::count_if(texts.list, [](const Text& text) { return text.base64 || text.wrapped; });
  return std::tuple(OutlineOfForm(request), texts.messages, texts.files, encoded, texts.unreadable);
}

struct TextFile {
  std::string text;
  Traits traits;
};

std::vector<TextFile> TextFilesOf(Workspace& work) {
  std::vector<TextFile> files;
  for (const Text& text : work.texts.list) {
    if (text.base64) {
      files.push_back({std::string(PlainOf(text, work.plain)), text.traits});
    }
  }
  return files;
}

// Whether each file of `after` is what the checks make of one of `before`, or else passes them unchanged. Counts alone
// would miss a file that appears while another one vanishes.
bool WereChecked(const Checks& checks, Report report, const std::vector<TextFile>& before,
                 const std::vector<TextFile>& after) {
  const auto filtered = [&](const TextFile& file) {
    std::string out;
    return Filter(checks, file.traits).Push(file.text, true, out, report) ? out : std::string();
  };
  std::set<std::string> results;
  for (const TextFile& file : before) {
    results.insert(filtered(file));
  }
  return std::ranges::all_of(
      after, [&](const TextFile& file) { return results.contains(file.text) || filtered(file) == file.text; });
}

struct ResponseFiles {
  std::vector<TextFile> texts;
  bool unreadable = false;
};

// Nothing: the response is no JSON object.
std::optional<ResponseFiles> FilesOfResponse(Form form, std::string_view response, Workspace& work) {
  if (!work.json.Parse(response) || !work.json.root().is_object()) {
    return std::nullopt;
  }
  Edits spelling;
  if (Respell(work.json.root(), spelling); !spelling.empty()) {
    std::string respelled;
    spelling.Apply(response, respelled);
    std::optional<ResponseFiles> files = FilesOfResponse(form, respelled, work);
    work.texts.Clear();  // they point into `respelled`
    return files;
  }
  work.texts.Clear();
  form == Form::kFile ? FindJsonFileTexts(work.json.root(), work.texts) : FindTexts(work.json.root(), true, work.texts);
  return ResponseFiles{TextFilesOf(work), work.texts.unreadable};
}

}  // namespace

bool KeepsShape(const Checks& checks, const Report& report, std::string_view before, std::string_view after,
                Workspace& work) {
  if (const std::optional<std::string> respelled = ReadOrRespell(before, work)) {
    return KeepsShape(checks, report, *respelled, after, work);
  }
  const auto shape = ShapeOf(before, work.texts);
  const std::vector<TextFile> files = TextFilesOf(work);
  return ReadTexts(after, work) && ShapeOf(after, work.texts) == shape &&
         WereChecked(checks, report, files, TextFilesOf(work));
}

bool KeepsResponseShape(const Checks& checks, const Report& report, Form form, std::string_view before,
                        std::string_view after, Workspace& work) {
  const std::optional<ResponseFiles> checked = FilesOfResponse(form, before, work);
  if (!checked.has_value()) {
    return true;
  }
  const std::optional<ResponseFiles> files = FilesOfResponse(form, after, work);
  return files.has_value() && (checked->unreadable || !files->unreadable) &&
         WereChecked(checks, report, checked->texts, files->texts);
}

bool KeepsStructure(std::string_view before, std::string_view after,
                    const std::map<std::string, std::string, std::less<>>& changes, Workspace& work) {
  if (!ReadTexts(before, work)) {
    return false;
  }
  const auto shape = ShapeOf(before, work.texts);
  std::multiset<std::string, std::less<>> encoded;  // as they must be afterwards
  for (const Text& text : work.texts.list) {
    const std::string_view plain = PlainOf(text, work.plain);
    const auto change = text.sealed ? changes.end() : changes.find(plain);
    if (text.structural && change != changes.end() && MayBeProtocolWord(change->second)) {
      return false;
    }
    if (text.base64 || text.wrapped) {
      encoded.emplace(change == changes.end() ? plain : change->second);
    }
  }
  const auto is_expected = [&](const Text& text) {
    if (!text.base64 && !text.wrapped) {
      return true;
    }
    const auto found = encoded.find(PlainOf(text, work.plain));
    return found != encoded.end() && !encoded.extract(found).empty();
  };
  return ReadTexts(after, work) && ShapeOf(after, work.texts) == shape &&
         std::ranges::all_of(work.texts.list, is_expected);
}

bool GainsNoFile(Form form, std::string_view before, std::string_view after,
                 const std::map<std::string, std::string, std::less<>>& changes, Workspace& work) {
  std::optional<ResponseFiles> checked = FilesOfResponse(form, before, work);
  if (!checked.has_value()) {
    return true;
  }
  std::set<std::string_view> results = {""};  // a quote is emptied
  for (const TextFile& file : checked->texts) {
    const auto change = changes.find(file.text);
    results.insert(change == changes.end() ? file.text : change->second);
  }
  const std::optional<ResponseFiles> files = FilesOfResponse(form, after, work);
  return files.has_value() && (checked->unreadable || !files->unreadable) &&
         std::ranges::all_of(files->texts, [&](const TextFile& file) { return results.contains(file.text); });
}

}  // namespace aurora::guard
