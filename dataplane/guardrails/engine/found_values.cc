#include "dataplane/guardrails/engine/found_values.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "dataplane/guardrails/content/edits.h"
#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {
namespace {

// Removes the first word of the text, and what follows it up to the next one. The result may be empty.
std::string_view TakeWord(std::string_view& text) {
  const std::string_view word = text.substr(0, text.find_first_of(" \t\r\n\"'\\,;=()[]{}<>"));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

// A short value also occurs inside of other words and numbers.
bool IsPartOfWord(std::string_view text, const ValueSearch::Hit& hit) {
  const bool continues =
      (hit.begin > 0 && pii::IsAlnum(text[hit.begin - 1])) || (hit.end < text.size() && pii::IsAlnum(text[hit.end]));
  return continues && hit.end - hit.begin < Originals::kValueBytesMin;
}

}  // namespace

// A long value is stored in pieces of about the same size, which keeps the search linear.
void FoundValues::AddValue(std::string_view value, std::string_view entity) {
  constexpr size_t kPieceBytesMax = 256;
  constexpr size_t kNodeBytes = 192;
  for (size_t pieces = (value.size() + kPieceBytesMax - 1) / kPieceBytesMax; pieces > 0 && complete_; --pieces) {
    const std::string_view piece = value.substr(0, value.size() / pieces);
    value.remove_prefix(piece.size());
    if (!values_.contains(piece)) {
      values_.emplace(piece, Original{.spelling = "", .entity = std::string(entity)});
      bytes_ += kNodeBytes + piece.size();
      complete_ = bytes_ <= kBytesMax;
    }
  }
}

void FoundValues::Search(std::span<const std::shared_ptr<const Stage>> stages, std::string_view text,
                         const Traits& traits, std::string_view name) {
  WholeText whole(text, traits);
  const std::string_view decoded = whole.Decoded(traits.json);
  std::vector<ValueSpan> spans;
  for (const std::shared_ptr<const Stage>& stage : stages) {
    stage->FindValues(name, decoded, spans);
  }
  for (const ValueSpan& span : spans) {
    AddValue(decoded.substr(span.begin, span.end - span.begin), span.entity);
  }
}

void FoundValues::AddReplacedWords(std::string_view text, std::string_view replacement) {
  std::set<std::string_view> kept;
  while (!replacement.empty()) {
    kept.insert(TakeWord(replacement));
  }
  while (!text.empty()) {
    if (const std::string_view word = TakeWord(text); !kept.contains(word)) {
      AddValue(word, kUnnamedEntity);
    }
  }
}

void FoundValues::Add(const Guardrail& by, const RemoteResult& result, std::span<const std::string> texts) {
  bool lacks_position = result.blocked;
  for (const RemoteResult::OfText& one : result.texts) {
    const std::string_view text = texts[one.text];
    for (const RemoteResult::Span& span : one.spans) {
      AddValue(text.substr(std::min(span.begin, text.size()), span.end - span.begin), span.rule);
    }
    if (one.replacement.has_value()) {
      AddReplacedWords(Unescaper::Decoded(text), Unescaper::Decoded(*one.replacement));
    }
    lacks_position = lacks_position || (one.spans.empty() && !one.replacement.has_value());
  }

  // An enforced guardrail removes such a text, and the vendors' detectors flag a whole text only for its topic. But a
  // webhook or a judge may be there to look for secrets.
  if (lacks_position && by.monitor && by.type != Type::kRemote) {
    complete_ = false;
  }
}

void FoundValues::Take(FoundValues& other) {
  for (const auto& [value, original] : other.values_) {
    AddValue(value, original.entity);
  }
  complete_ = complete_ && other.complete_;
  other = {};
}

ValueSearch::Values LogFilter::ValuesOf(const FoundValues& found) {
  ValueSearch::Values values;
  for (const auto& [value, original] : found.values_) {
    values.emplace_hint(values.end(), value, &original);
  }
  return values;
}

LogFilter::LogFilter(const FoundValues& found) : empty_(found.empty()), search_(ValuesOf(found)) {}

std::string LogFilter::Hide(std::string_view text, bool json) const {
  if (empty_) {
    return std::string(text);
  }

  Flow flow;
  flow.json = json;
  std::string out;
  Hiding hiding(flow, text, out);
  for (ValueSearch::Hit hit = search_.Find(flow.text); hit.original != nullptr;) {
    if (IsPartOfWord(flow.text, hit)) {
      hit = search_.Find(flow.text, hit.begin + 1);
      continue;
    }

    // Values that overlap or touch, as the pieces of a long one do, get one placeholder.
    size_t end = hit.end;
    ValueSearch::Hit next = search_.Find(flow.text, hit.begin + 1);
    for (; next.original != nullptr && next.begin <= end; next = search_.Find(flow.text, next.begin + 1)) {
      end = std::max(end, next.end);
    }
    hiding.KeepUpTo(hit.begin);
    hiding.HideUpTo(end, hit.original->entity, nullptr);
    hit = next;
  }
  hiding.KeepUpTo(flow.text.size());
  return out;
}

std::optional<std::string> LogFilter::HideInTexts(std::string_view body, bool output) const {
  dialect::JsonTree tree;
  if (empty_ || !tree.Parse(body)) {
    return std::nullopt;
  }
  Texts texts;
  FindTexts(tree.root(), output, texts);
  for (const RequestLabel& label : texts.labels) {
    texts.list.push_back(label.text);
  }

  Edits edits;
  std::string memory;
  for (const Text& text : texts.list) {
    const std::string_view plain = PlainOf(text, memory);
    if (!search_.FindsIn(WholeText(plain, text.traits).Decoded(text.traits.json))) {
      continue;
    }
    if (const std::string hidden = Hide(plain, text.traits.json); hidden != plain) {
      edits.Replace(text, plain, hidden);
    }
  }
  std::optional<std::string> out;
  if (!edits.empty()) {
    edits.Apply(body, out.emplace());
  }
  return out;
}

}  // namespace aurora::guard
