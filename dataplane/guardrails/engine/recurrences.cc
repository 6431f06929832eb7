#include "dataplane/guardrails/engine/recurrences.h"

#include <algorithm>
#include <utility>

#include "dataplane/guardrails/engine/conversation.h"
#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/restored/fingerprint.h"

namespace aurora::guard {
namespace {

// The longest part of a value that no JSON library writes with an escape.
std::string_view LiteralPart(std::string_view value) {
  std::string_view longest;
  size_t begin = 0;
  for (size_t at = 0; at < value.size(); ++at) {
    if (!pii::IsAlnum(value[at]) && std::string_view(" !#$%()*,-.:;?@^_~").find(value[at]) == std::string_view::npos) {
      begin = at + 1;
    } else if (at + 1 - begin > longest.size()) {
      longest = value.substr(begin, at + 1 - begin);
    }
  }
  return longest;
}

// An option such as "-p", or an escape such as "\n", may stand directly before it.
bool IsWholeWord(std::string_view before, std::string_view after) {
  const auto in_word = [](char c) { return pii::IsAlnum(c) || c == '_'; };
  const bool begins =
      before.empty() || !in_word(before.back()) ||
      (pii::IsLetter(before.back()) && before.size() > 1 && (before.end()[-2] == '-' || before.end()[-2] == '\\'));
  return begins && (after.empty() || !in_word(after.front()));
}

// Random letters have capitals among the small ones.
bool IsSpelledAsWord(std::string_view value) {
  const auto small = [](char c) { return c >= 'a' && c <= 'z'; };
  return std::ranges::all_of(value, pii::IsLetter) &&
         (std::ranges::all_of(value.substr(1), small) || std::ranges::none_of(value, small));
}

bool IsJsonName(std::string_view before, std::string_view after) {
  if (!before.ends_with('"') || !after.starts_with("\":")) {
    return false;
  }
  before.remove_suffix(1);
  before = before.substr(0, before.find_last_not_of(" \n") + 1);
  return before.ends_with('{') || before.ends_with(',');
}

// A password such as "postgres" or "123456" is also an ordinary word. To hide it everywhere would blind the model, and
// reveal it too. So it counts only as a whole word that the model has written, and not as the name of an argument.
bool IsRecurrence(std::string_view text, const ValueSearch::Hit& hit, bool by_model) {
  const std::string_view before = text.substr(0, hit.begin);
  const std::string_view value = text.substr(hit.begin, hit.end - hit.begin);
  const std::string_view after = text.substr(hit.end);
  const bool number = std::ranges::all_of(value, pii::IsDigit);
  if (number && IsInNumber(text, hit.begin, hit.end)) {
    return false;
  }
  return !MayBeOrdinaryText(value) || (by_model && IsWholeWord(before, after) && !IsJsonName(before, after));
}

bool IsMemberName(const Text& text, std::string_view request) {
  const std::string_view after(text.content.data() + text.content.size(), request.data() + request.size());
  return after.starts_with("\":");
}

bool IsInPlaceholder(std::string_view text, size_t at, const Originals& originals) {
  const size_t from = at - std::min(at, Originals::kPlaceholderMax);
  const size_t open = text.substr(from, at + 1 - from).rfind('[');
  const auto* const found =
      open == std::string_view::npos ? nullptr : LongestKeyAtFront(originals.all(), text.substr(from + open));
  return found != nullptr && from + open + found->first.size() > at;
}

// The report's place is the end of the text's turn.
std::string WithoutValues(const Text& text, std::string_view plain, const ValueSearch& search, bool by_model,
                          Report& report) {
  Flow flow;
  flow.originals = &report.originals;
  flow.findings = &report.findings;
  flow.json = text.traits.json;
  std::string out;
  Hiding hiding(flow, plain, out);
  for (ValueSearch::Hit hit; (hit = search.Find(flow.text, hit.end)).original != nullptr;) {
    const Original& original = *hit.original;
    if (original.message <= report.findings.place().index && IsRecurrence(flow.text, hit, by_model) &&
        !IsInPlaceholder(flow.text, hit.begin, report.originals)) {
      hiding.KeepUpTo(hit.begin);
      hiding.HideUpTo(hit.end, original.entity, original.by);
    }
  }
  hiding.KeepUpTo(flow.text.size());
  return out;
}

}  // namespace

std::vector<std::string> RecurringForms(const Original& original) {
  std::vector<std::string> forms = {original.spelling};
  // Between quotes, a backslash of the value is taken for an escape.
  if (std::string decoded = original.Unescaped(std::max<int>(original.escapes, 1)); decoded != original.spelling) {
    forms.push_back(std::move(decoded));
  }

  // Longer values are keys and tokens that a detector knows anywhere, and searching them would not be linear.
  std::erase_if(forms,
                [](const std::string& form) { return form.size() <= 1 || form.size() > restored::kValueBytesMax; });
  return forms;
}

bool MayBeOrdinaryText(std::string_view value) {
  static_assert(Originals::kValueBytesMin >= restored::kValueBytesMin);
  constexpr size_t kWordBytesMax = 11;
  return value.size() < Originals::kValueBytesMin ||
         (value.size() <= kWordBytesMax && (std::ranges::all_of(value, pii::IsDigit) || IsSpelledAsWord(value)));
}

ValueSearch::Values RecurringValues(const Originals& originals, std::span<const Original> recalled) {
  ValueSearch::Values values;
  for (const Original& original : recalled) {
    values.emplace(original.spelling, &original);
  }

  for (const auto& [placeholder, original] : originals.all()) {
    if (original.by == nullptr) {
      continue;
    }
    for (std::string& value : RecurringForms(original)) {
      const Original*& first = values[std::move(value)];
      first = first == nullptr || original.message < first->message ? &original : first;
    }
  }
  return values;
}

bool MayHaveRecurrences(std::string_view request, Edits& edits, const ValueSearch::Values& values) {
  ValueSearch::Values parts;
  for (const auto& [value, original] : values) {
    if (parts.emplace(LiteralPart(value), original).first->first.empty()) {
      return true;
    }
  }
  if (parts.empty()) {
    return false;
  }
  const ValueSearch search(std::move(parts));
  for (const Edits::Edit& edit : edits.Sorted()) {
    const std::string_view before(request.data(), edit.old.data());
    if (search.FindsIn(before) || search.FindsIn(edit.text)) {
      return true;
    }
    request.remove_prefix(before.size() + edit.old.size());
  }
  return search.FindsIn(request);
}

std::optional<std::string> HideRecurrences(Form form, std::string_view request, const ValueSearch& search,
                                           Workspace& work, Report& report) {
  const dialect::Json body = work.json.Parse(request) ? AsDocument(work.json.root()) : dialect::Json();
  work.texts.Clear();
  FindContentTexts(false, form, request, body, work.texts);
  Conversation conversation(body);
  Edits edits;
  for (const Text& text : work.texts.list) {
    if (text.sealed || text.structural || work.StopsAt(text.content.size())) {
      continue;
    }
    const std::string_view plain = PlainOf(text, work.plain);
    if (!search.FindsIn(WholeText(plain, text.traits).Decoded(false))) {
      continue;
    }
    report.findings.MoveTo({.member = "", .index = conversation.EndOfTurn(text.content), .in_conversation = true});
    const bool by_model = conversation.AuthorOf(text) == kByAssistant && !IsMemberName(text, request);
    if (const std::string hidden = WithoutValues(text, plain, search, by_model, report); hidden != plain) {
      edits.Replace(text, plain, hidden);
      report.may_be_reshaped |= text.MayChangeShape();
    }
  }
  std::optional<std::string> out;
  if (!edits.empty()) {
    edits.Apply(request, out.emplace());
  }
  return out;
}

}  // namespace aurora::guard
