#include "dataplane/http/payload/delta_shape.h"

#include <algorithm>
#include <functional>

#include "absl/container/inlined_vector.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/token_estimate.h"
#include "shared/base/json_string.h"

namespace aurora::llm {
namespace {

constexpr std::string_view kSequenceMember = R"(,"sequence_number":)";

bool IsShapeSpace(char c) {
  return c == ' ';
}

bool IsShapeDigit(char c) {
  return c >= '0' && c <= '9';
}

bool IsShapeLetter(char c) {
  return IsShapeDigit(c) || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
}

size_t SizeOfFrontRun(std::string_view text, bool (*belongs)(char)) {
  return static_cast<size_t>(std::ranges::find_if_not(text, belongs) - text.begin());
}

// Removes the run at the end of the text, and returns it.
std::string_view CutBackRun(std::string_view& text, bool (*belongs)(char)) {
  const char* const end = text.end();
  while (!text.empty() && belongs(text.back())) {
    text.remove_suffix(1);
  }
  return {text.end(), end};
}

bool CutSuffix(std::string_view& text, std::string_view suffix) {
  const bool found = text.ends_with(suffix);
  text.remove_suffix(found ? suffix.size() : 0);
  return found;
}

// The content of the string that begins at `begin`. "": it does not end, or it is not valid.
std::string_view StringAt(std::string_view event, size_t begin) {
  const char* const special = FindJsonSpecial(event.data() + begin, event.data() + event.size());
  const auto plain = static_cast<size_t>(special - event.data());
  const size_t end = event.substr(plain).starts_with('"') ? plain : scan::EndOfJsonString(event, plain);
  return end == scan::kNone ? std::string_view() : event.substr(begin, end - begin);
}

}  // namespace

// Only members of the outermost object count. A deeper one with the same name could be the model's output.
class DeltaShape::HoleFinder {
 public:
  struct Found {
    std::string_view bytes;
    Filling filling;
  };
  using List = absl::InlinedVector<Found, 3>;

  // `members`: the event without the brace that ends its object. The result is in the order of the event.
  static List Find(std::string_view members, std::string_view text) {
    List found = {{text, Filling::kText}};
    const std::string_view spaces = CutBackRun(members, IsShapeSpace);
    AddLastMembers(members, found);
    if (found.size() == 1) {
      found.push_back({spaces, Filling::kSpaces});
    }

    const std::string_view before(members.data(), text.data());
    const size_t name = before.find(kSequenceMember);
    if (name != std::string_view::npos && before.find('{') == before.rfind('{', name)) {
      const std::string_view rest = before.substr(name + kSequenceMember.size());
      found.push_back({rest.substr(0, SizeOfFrontRun(rest, IsShapeDigit)), Filling::kNumber});
    }
    std::ranges::sort(found, {}, [](const Found& one) { return one.bytes.data(); });
    return found;
  }

 private:
  // OpenAI also sorts the members by their names, which puts `output_index` between the two.
  static void AddLastMembers(std::string_view members, List& found) {
    std::string_view rest = members;
    if (const std::string_view number = CutBackRun(rest, IsShapeDigit); CutSuffix(rest, kSequenceMember)) {
      found.push_back({number, Filling::kNumber});
      members = rest;
    }

    rest = members;
    CutBackRun(rest, IsShapeDigit);
    if (!CutSuffix(rest, R"(,"output_index":)")) {
      rest = members;
    }
    if (!CutSuffix(rest, "\"")) {
      return;
    }
    if (const std::string_view letters = CutBackRun(rest, IsShapeLetter); rest.ends_with(R"(,"obfuscation":")")) {
      found.push_back({letters, Filling::kLetters});
    }
  }
};

void DeltaShape::Learn(std::string_view event, std::string_view text) {
  Forget();
  const std::less<> before;
  if (text.empty() || !before(event.data(), text.data()) || !before(text.data(), event.data() + event.size()) ||
      event.starts_with('\0') || event.size() - text.size() > kBytesMax) {
    return;
  }
  const auto begin = static_cast<size_t>(text.data() - event.data());
  const std::string_view after = event.substr(begin + text.size());
  const size_t brace = after.find_last_not_of(" \r\n");
  if (!OpensOutput(event, begin - 1) || StringAt(event, begin) != text || brace == std::string_view::npos ||
      after[brace] != '}' || after.find_first_of("\r\n") < brace) {
    return;
  }
  const HoleFinder::List found = HoleFinder::Find({event.data(), after.data() + brace}, text);
  if (found.size() > holes_.size()) {
    return;
  }

  bytes_.reserve(event.size() - text.size());  // Appending would double it, for as long as the stream lasts.
  hole_count_ = 0;
  const char* done = event.data();
  for (const auto& [bytes, filling] : found) {
    bytes_.append(done, bytes.data());
    holes_[hole_count_++] = {static_cast<uint16_t>(bytes_.size()), filling};
    done = bytes.end();
  }
  bytes_.append(done, event.end());
}

// scan::kNone: no valid filling begins there.
size_t DeltaShape::SizeOfFilling(std::string_view rest, Filling filling) {
  constexpr size_t kDigitsMax = 9;
  switch (filling) {
    case Filling::kText:
      return StringAt(rest, 0).size();
    case Filling::kSpaces:
      return SizeOfFrontRun(rest, IsShapeSpace);
    case Filling::kLetters:
      return SizeOfFrontRun(rest, IsShapeLetter);
    case Filling::kNumber:
      break;
  }
  const size_t digits = SizeOfFrontRun(rest, IsShapeDigit);
  return digits == 0 || digits > kDigitsMax || (digits > 1 && rest.front() == '0') ? scan::kNone : digits;
}

[[gnu::flatten]] std::string_view DeltaShape::TextOf(std::string_view event) const {
  const std::string_view shape = bytes_;
  if (shape.empty()) {
    return {};
  }

  std::string_view text;
  size_t done = 0;  // of the shape
  for (size_t i = 0; i < hole_count_; ++i) {
    const auto [at, filling] = holes_[i];
    if (!event.starts_with(shape.substr(done, at - done))) {
      return {};
    }
    event.remove_prefix(at - done);
    done = at;

    const size_t size = SizeOfFilling(event, filling);
    if (size == scan::kNone) {
      return {};
    }
    text = filling == Filling::kText ? event.substr(0, size) : text;
    event.remove_prefix(size);
  }
  return event == shape.substr(done) ? text : std::string_view();
}

}  // namespace aurora::llm
