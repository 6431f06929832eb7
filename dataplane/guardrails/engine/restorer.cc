#include "dataplane/guardrails/engine/restorer.h"

#include <algorithm>
#include <memory>

#include "dataplane/base/scan/scan.h"
#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/engine/placeholder_reader.h"

namespace aurora::guard {
namespace {

// Follows the quotes of the text, if they matter. Returns the depth of JSON strings at its last byte.
int Follow(Flow& flow, std::string_view text) {
  if (!flow.originals->needs_escapes()) {
    return 0;
  }
  if (flow.unescaper == nullptr) {
    flow.unescaper = std::make_unique<Unescaper>(flow.json);
  }
  int depth = 0;
  for (size_t at = 0; at < text.size(); at += Unescaper::kSliceBytes) {
    std::string decoded;
    flow.unescaper->Push(text.substr(at, Unescaper::kSliceBytes), false, decoded);
    if (!decoded.empty()) {
      flow.unescaper->Take(decoded.size() - 1);
      depth = flow.unescaper->place().depth;
      flow.unescaper->Take(1);
    }
  }
  return depth;
}

bool FitsInJsonString(const std::string& content) {
  return scan::EndOfJsonString('"' + content + '"', 1) == content.size() + 1;
}

// A model that copies a line gets the same bytes back. Escapes change only if it moves the value into JSON or out of
// it.
std::string SpellingAt(const Flow& flow, int json_depth, const Original& original) {
  if (flow.unescaper == nullptr) {
    return original.spelling;
  }
  const int of_protocol = flow.json ? 1 : 0;
  const int depth = std::max(json_depth - of_protocol, 0);
  const int quotes = std::max(static_cast<int>(flow.unescaper->open_strings()) - of_protocol, 0);
  const int missing = std::clamp(quotes - original.quotes, -int{original.json_depth}, depth);
  std::string spelling = original.Unescaped(-missing);
  for (int i = 0; i < missing || (depth > 0 && !FitsInJsonString(spelling)); ++i) {
    spelling = JsonEscaped(spelling);
  }
  return flow.json ? JsonEscaped(spelling) : spelling;
}

// Moves `at` to the next mention, or to the end of the text.
Mention NextMention(const Flow& flow, bool variants, bool last, size_t& at) {
  PlaceholderReader reader(flow.text, flow.json, last);
  for (; at < flow.text.size(); ++at) {
    Mention mention = variants ? reader.ReadVariant(at, flow.originals->labels()) : Mention();
    if (mention.match == pii::Match::kNo && flow.text[at] == '[') {
      mention = reader.ReadExact(at);
    }
    if (mention.match != pii::Match::kNo) {
      return mention;
    }
  }
  return {};
}

}  // namespace

// Only the originals know with which letters a placeholder without brackets begins.
size_t Restorer::Releases(std::string_view text, size_t from) const {
  return hashes_ == nullptr && text.find('[', from) == std::string_view::npos ? text.size() : kUndecided;
}

Finding Restorer::Push(Flow& flow, std::string_view part, bool last, std::string& out) const {
  flow.text += part;
  const std::string_view text = flow.text;
  Finding finding;
  size_t at = flow.context;
  size_t copied = at;
  for (Mention mention; (mention = NextMention(flow, hashes_ != nullptr, last, at)).match == pii::Match::kYes;
       at = mention.end) {
    const Original* const original = flow.originals->Restore(mention.placeholder);
    if (original == nullptr) {
      if (mention.hashed && hashes_ != nullptr) {
        flow.findings->Add(*hashes_, "unrestored_placeholder", model::Effect::kFailed);
      }
      continue;
    }

    const std::string_view read = text.substr(copied, mention.end - copied);
    const std::string value = SpellingAt(flow, Follow(flow, read), *original);
    out.append(read, 0, at - copied).append(value);
    flow.passed.Add(read);
    if (!flow.json) {
      flow.originals->shifts().Add(flow.passed, mention.end - at, value);
    }
    finding = {.result = Result::kChanged, .restored = true};
    copied = mention.end;
  }

  const std::string_view rest = text.substr(copied, at - copied);
  Follow(flow, rest);
  out += rest;
  flow.passed.Add(rest);
  flow.context = std::min(at, PlaceholderReader::kContextBytes);
  flow.text.erase(0, at - flow.context);
  return finding;
}

}  // namespace aurora::guard
