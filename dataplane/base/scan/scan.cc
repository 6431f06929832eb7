#include "dataplane/base/scan/scan.h"

#include <cstring>

#include "dataplane/base/scan/escapes.h"
#include "dataplane/base/scan/hex.h"
#include "dataplane/base/scan/kernels.h"

namespace aurora::scan {
namespace {

// The size of the escape that `text` begins with; 0: it begins with none that is valid.
size_t EscapeBytes(std::string_view text) {
  constexpr size_t kUnicodeBytes = 6;
  if (text.size() < 2 || text[0] != '\\') {
    return 0;
  }
  if (const char c = text[1]; c != 'u') {
    return c == 'n' || c == '"' || c == '\\' || c == 't' || c == 'r' || c == '/' || c == 'b' || c == 'f' ? 2 : 0;
  }
  return text.size() >= kUnicodeBytes && ValueOfHex4(&text[2]) >= 0 ? kUnicodeBytes : 0;
}

}  // namespace

const std::array<const Kernels*, 2> kBestKernels = []() noexcept {
  const Kernels* const narrow = VectorKernels() != nullptr ? VectorKernels() : &ScalarKernels();
  return std::array{narrow, Avx512Kernels() != nullptr ? Avx512Kernels() : narrow};
}();

size_t Find(std::string_view text, std::string_view part, size_t from) {
  // A text with more false candidates than one in this many bytes was made to have them.
  constexpr size_t kBytesPerMiss = 32;
  constexpr size_t kFreeMisses = 8;
  if (part.empty() || from > text.size() || part.size() > text.size() - from) {
    return part.empty() && from <= text.size() ? from : kNone;
  }
  size_t at = from;
  for (size_t misses = 0; misses <= kFreeMisses + (at - from) / (kBytesPerMiss + part.size()); ++misses, ++at) {
    at = KernelsFor(text.size()).find_candidate(text, part, at);
    if (at == kNone || text.substr(at, part.size()) == part) {
      return at;
    }
  }
  const void* const hit = ::memmem(text.data() + at, text.size() - at, part.data(), part.size());
  return hit == nullptr ? kNone : static_cast<size_t>(static_cast<const char*>(hit) - text.data());
}

size_t FindLongWord(std::string_view text, size_t from) {
  return KernelsFor(text.size()).find_long_word(text, from);
}

size_t FindDigitOrAt(std::string_view text, size_t from, LoneDigits lone) {
  return KernelsFor(text.size()).find_digit_or_at(text, from, lone);
}

size_t EndOfJsonString(std::string_view text, size_t from) {
  const auto skip_plain = KernelsFor(text.size()).skip_plain_json;
  size_t at = skip_plain(text, from);
  while (at < text.size() && text[at] != '"') {
    const size_t escape = EscapeBytes(text.substr(at));
    if (escape == 0) {
      return kNone;
    }
    at += escape;
    if (at < text.size() && text[at] != '\\') {  // some encoders write whole sentences as escapes
      at = skip_plain(text, at);
    }
  }
  return at < text.size() ? at : kNone;
}

bool MayHideAscii(std::string_view opened) {
  const auto skip_plain = KernelsFor(opened.size()).skip_plain_json;
  for (size_t at = skip_plain(opened, 1); at < opened.size();) {
    const size_t escape = EscapeBytes(opened.substr(at));
    if (escape == 0 || (opened[at + 1] == 'u' && ValueOfHex4(&opened[at + 2]) < 0x80)) {
      return true;
    }
    at = skip_plain(opened, at + escape);
  }
  return false;
}

size_t UnescapeShort(std::string_view content, size_t from, char*& out) {
  return KernelsFor(content.size()).unescape_short(content, from, out);
}

size_t SkipJsonValue(std::string_view text, size_t from, Skipped& skipped) {
  return KernelsFor(text.size()).skip_json_value(text, from, skipped);
}

}  // namespace aurora::scan
