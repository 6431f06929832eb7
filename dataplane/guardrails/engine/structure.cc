#include "dataplane/guardrails/engine/structure.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include "absl/strings/ascii.h"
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

// Null: the request has needless escapes, which a checked one has lost.
const Texts* ReadTexts(std::string_view request, Workspace& work) {
  Report report;
  std::optional<std::string> respelled;
  (void)CheckWhole(Plan(), false, Form::kBody, request, work, respelled, report);
  return respelled.has_value() ? nullptr : &work.texts;
}

}  // namespace

bool KeepsForm(std::string_view before, std::string_view after) {
  return OutlineOfForm(before) == OutlineOfForm(after);
}

bool KeepsStructure(std::string_view before, std::string_view after,
                    const std::map<std::string, std::string, std::less<>>& changes, Workspace& work) {
  const Texts* texts = ReadTexts(before, work);
  if (texts == nullptr || !KeepsForm(before, after)) {
    return false;
  }
  const size_t messages = texts->messages;
  const bool unreadable = texts->unreadable;
  std::multiset<std::string, std::less<>> encoded;  // as they must be afterwards
  for (const Text& text : texts->list) {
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
  texts = ReadTexts(after, work);
  return texts != nullptr && texts->messages == messages && texts->unreadable == unreadable &&
         std::ranges::all_of(texts->list, is_expected);
}

}  // namespace aurora::guard
