#include "dataplane/guardrails/regex/rewrite.h"

#include <re2/re2.h>

#include "dataplane/guardrails/regex/parts.h"

namespace aurora::regex {
namespace {

// Something that matches one character, or tests a position. At the end of an unfinished text the result is still open.
std::string Atom(std::string_view atom, bool unfinished) {
  return unfinished ? "(?:" + std::string(atom) + "|\\z)" : std::string(atom);
}

std::string RewrittenPart(const PatternPart& part, bool unfinished) {
  switch (part.kind) {
    case PatternPart::Kind::kCharacter:
      return Atom(RE2::QuoteMeta(re2::StringPiece(part.text.data(), part.text.size())), unfinished);
    case PatternPart::Kind::kEscape:
    case PatternPart::Kind::kClass:
    case PatternPart::Kind::kBegin:
    case PatternPart::Kind::kEnd:
      return Atom(part.text, unfinished);
    case PatternPart::Kind::kOpen:
      // Names and captures are left out: two patterns may use the same name, and nobody reads a capture.
      return part.text.ends_with(':') ? std::string(part.text) : "(?:";
    default:
      return std::string(part.text);
  }
}

std::string Rewritten(std::string_view pattern, bool ignore_case, bool unfinished) {
  std::string out = ignore_case ? "(?i:" : "(?:";
  PatternReader reader(pattern);
  PatternPart part{};
  while (reader.Next(part)) {
    out += RewrittenPart(part, unfinished);
  }
  return out + ")";
}

}  // namespace

std::string Grouped(std::string_view pattern, bool ignore_case) {
  return Rewritten(pattern, ignore_case, false);
}
std::string Unfinished(std::string_view pattern, bool ignore_case) {
  return Rewritten(pattern, ignore_case, true);
}

}  // namespace aurora::regex
