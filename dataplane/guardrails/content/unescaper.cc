#include "dataplane/guardrails/content/unescaper.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <numeric>
#include <utility>

#include "shared/base/json_string.h"
#include "shared/base/utf8.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kJsonSpace = " \t\r\n";
constexpr std::string_view kJsonOpeners = "{[\"";
// What else stands outside of strings: punctuation, numbers, true, false, null, and Python's NaN and Infinity.
constexpr std::string_view kJsonBare = ",:0123456789+-.EtruefalsnNIiy";
constexpr std::string_view kReplacementCharacter = "\xEF\xBF\xBD";

bool IsAmong(std::string_view characters, char c) {
  return characters.find(c) != std::string_view::npos;
}

}  // namespace

Unescaper::Unescaper(bool json) {
  if (json) {
    levels_[0].kind = Kind::kJson;
    levels_[0].brackets = 1;  // so that a number by itself is bare
  }
}

bool Unescaper::IsNeededFor(std::string_view text) {
  const size_t first = text.find_first_not_of(kJsonSpace);
  return first != std::string_view::npos && (IsAmong(kJsonOpeners, text[first]) || IsAmong(text, '\\'));
}

std::string Unescaper::Decoded(std::string_view text, bool json) {
  Unescaper unescaper(json);
  std::string out;
  out.reserve(text.size());
  unescaper.decoded_ = &out;
  unescaper.keeps_runs_ = false;
  unescaper.Read(text);
  unescaper.Flush(0);
  return out;
}

void Unescaper::Push(std::string_view part, bool last, std::string& decoded) {
  raw_.erase(0, std::exchange(taken_, 0));
  runs_.erase(runs_.begin(), runs_.begin() + static_cast<ptrdiff_t>(std::exchange(first_run_, 0)));
  raw_ += part;
  decoded_ = &decoded;
  Read(part);
  if (last) {
    Flush(0);
  }
  decoded_ = nullptr;
}

void Unescaper::Skip(std::string_view part) {
  Read(part);
}

std::string_view Unescaper::Take(size_t size) {
  const size_t begin = taken_;
  while (size > 0) {
    Run& run = runs_[first_run_];
    const size_t count = std::min(size, run.count);
    taken_ += count * run.width;
    size -= count;
    run.count -= count;
    first_run_ += run.count == 0 ? 1 : 0;
  }
  return std::string_view(raw_).substr(begin, taken_ - begin);
}

void Unescaper::Read(std::string_view part) {
  constexpr size_t kShortBytes = 32;  // no line is worth looking for
  while (part.size() > kShortBytes) {
    part.remove_prefix(CopyPlainLines(part));
    const std::string_view line = part.substr(0, std::min(part.find('\n'), part.size()) + 1);
    ReadBytes(line);
    part.remove_prefix(line.size());
  }
  ReadBytes(part);
}

// In prose no string outlasts its line, so a line without a backslash stands for itself. Returns the size of those at
// the front.
size_t Unescaper::CopyPlainLines(std::string_view part) {
  if (depth_ > 0 || levels_[0].kind != Kind::kProse) {
    return 0;
  }
  const void* const last = ::memrchr(part.data(), '\n', std::min(part.find('\\'), part.size()));
  const size_t size = last == nullptr ? 0 : static_cast<size_t>(static_cast<const char*>(last) - part.data()) + 1;
  if (size > 0) {
    Emit(part.substr(0, size), 1);
    last_ = '\n';
    unpaired_ = false;
  }
  return size;
}

void Unescaper::ReadBytes(std::string_view part) {
  while (!part.empty()) {
    if (Copies()) {
      const auto size = static_cast<size_t>(FindJsonSpecial(part.data(), part.data() + part.size()) - part.data());
      Emit(part.substr(0, size), 1);
      const size_t last = part.substr(0, size).find_last_not_of(' ');
      last_ = last == std::string_view::npos ? last_ : part[last];
      part.remove_prefix(size);
    }
    if (!part.empty()) {
      Feed(0, part.front(), 1);
      last_ = part.front() == ' ' ? last_ : part.front();
      unpaired_ = unpaired_ && part.front() != '\n';
      part.remove_prefix(1);
    }
  }
}

// Whether only a quote, a backslash or a line break can change the state.
bool Unescaper::Copies() const {
  return levels_[depth_].kind == Kind::kProse &&
         std::all_of(levels_.begin(), levels_.begin() + static_cast<ptrdiff_t>(depth_),
                     [](const Level& level) { return level.size == 0 && level.half == 0; });
}

// Takes the next byte of a level's text. `width`: the raw bytes that it stands for.
void Unescaper::Feed(size_t level, char c, uint32_t width) {
  if (level == depth_) {
    FeedOutside(c, width);
    return;
  }
  Level& own = levels_[level];
  if (own.size > 0 && FeedEscape(level, c, width)) {
    return;
  }
  if (own.size > 0 || (own.half != 0 && c != '\\')) {
    Flush(level);
  }
  if (c == '\\') {
    own.escape[0] = c;
    own.widths[0] = width;
    own.size = 1;
  } else if (c == '"' || (c == '\n' && own.kind != Kind::kJson)) {  // in prose a quote may have no partner
    Flush(level);
    depth_ = level;
    Emit({&c, 1}, width);
    if (level == 0 && c == '"' && own.kind == Kind::kProse && (unpaired_ || last_ == '{' || last_ == '[')) {
      unpaired_ = true;  // this quote is more likely to open a string than to close one
      levels_[++depth_] = {.kind = Kind::kProse};
    }
  } else {
    Feed(level + 1, c, width);
  }
}

// The same outside of the strings of the deepest level.
void Unescaper::FeedOutside(char c, uint32_t width) {
  Level& own = levels_[depth_];
  if (own.kind != Kind::kProse && !IsAmong(kJsonSpace, c)) {
    const bool closes = c == '}' || c == ']';
    const bool fits = IsAmong(kJsonOpeners, c) || (own.brackets > 0 && (closes || IsAmong(kJsonBare, c)));
    own.kind = fits ? Kind::kJson : Kind::kProse;
    own.brackets += c == '{' || c == '[' ? 1 : 0;
    own.brackets -= fits && closes ? 1 : 0;
  }
  Emit({&c, 1}, width);
  if (c == '"' && depth_ < kDepthMax) {
    levels_[++depth_] = {.kind = own.kind == Kind::kJson ? Kind::kUnknown : Kind::kProse};
  }
}

// False: the byte cannot continue the escape.
bool Unescaper::FeedEscape(size_t level, char c, uint32_t width) {
  constexpr std::string_view kShort = "\"\\/bfnrt";
  constexpr std::string_view kShortDecoded = "\"\\/\b\f\n\r\t";
  Level& own = levels_[level];
  if (const size_t index = kShort.find(c); own.size == 1 && index != std::string_view::npos) {
    own.size = 0;
    FeedCode(level, static_cast<uint8_t>(kShortDecoded[index]), own.widths[0] + width);
    return true;
  }
  if (own.size == 1 ? c != 'u' : !IsAmong("0123456789abcdefABCDEF", c)) {
    return false;
  }
  own.escape[own.size] = c;
  own.widths[own.size++] = width;
  if (own.size == kEscapeMax) {
    uint32_t code = 0;
    std::from_chars(own.escape.data() + 2, own.escape.data() + kEscapeMax, code, 16);
    own.size = 0;
    FeedCode(level, code, std::accumulate(own.widths.begin(), own.widths.end(), uint32_t{0}));
  }
  return true;
}

// Passes what an escape stands for to the next level.
void Unescaper::FeedCode(size_t level, uint32_t code, uint32_t width) {
  Level& own = levels_[level];
  const bool second_half = code >= 0xDC00 && code < 0xE000;
  if (second_half && own.half != 0) {
    code = 0x10000 + ((std::exchange(own.half, 0) - 0xD800) << 10) + (code - 0xDC00);
    width += own.half_width;
  } else if (own.half != 0) {
    Flush(level);
  } else if (second_half) {
    code = 0xFFFD;
  }
  if (code >= 0xD800 && code < 0xDC00) {
    own.half = code;
    own.half_width = width;
    return;
  }
  std::array<char, 4> room{};
  const std::string_view bytes(room.data(), PutUtf8(room.data(), code));
  for (size_t i = 0; i < bytes.size(); ++i) {
    Feed(level + 1, bytes[i], i + 1 == bytes.size() ? width : 0);
  }
}

// Gives up the escapes that have begun at this level and below it. The deepest one came first.
void Unescaper::Flush(size_t level) {
  for (size_t i = depth_; i-- > level;) {
    Level& own = levels_[i];
    if (std::exchange(own.half, 0) != 0) {
      Emit(kReplacementCharacter.substr(0, 2), 0);
      Emit(kReplacementCharacter.substr(2), own.half_width);
    }
    for (size_t at = 0; at < own.size; ++at) {
      Emit({&own.escape[at], 1}, own.widths[at]);
    }
    own.size = 0;
  }
}

void Unescaper::Emit(std::string_view bytes, uint32_t width) {
  if (decoded_ == nullptr || bytes.empty()) {
    return;
  }
  if (bytes.size() == 1) {
    decoded_->push_back(bytes.front());
  } else {
    decoded_->append(bytes);
  }
  if (keeps_runs_) {
    AddRun(bytes.size(), width);
  }
}

void Unescaper::AddRun(size_t count, uint32_t width) {
  JsonPlace place{.bare = levels_[depth_].kind == Kind::kJson && levels_[depth_].brackets > 0};
  while (place.depth < depth_ && levels_[place.depth].kind == Kind::kJson) {
    ++place.depth;
  }
  if (!runs_.empty() && runs_.back().width == width && runs_.back().place == place) {
    runs_.back().count += count;
  } else {
    runs_.push_back({count, width, place});
  }
}

}  // namespace aurora::guard
