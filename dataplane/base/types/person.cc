#include "dataplane/base/types/person.h"

#include <algorithm>
#include <cstdint>

#include "dataplane/base/types/usage_record.h"
#include "shared/base/utf8.h"
#include "shared/crypto/sha256.h"

namespace aurora::model {
namespace {

constexpr size_t kHashBytes = 8;
constexpr size_t kHashMarkSize = 1 + 2 * kHashBytes;  // "~" and hex digits

// Capitals from `first` to `last`, at every `step`th code point. Source: the simple case folding of Unicode, for the
// Latin, Greek, Cyrillic and Armenian scripts.
struct Capitals {
  int32_t first;
  int32_t last;
  int32_t step;
  int32_t to_lower;
};
constexpr Capitals kCapitals[] = {
    {'A', 'Z', 1, 32},      {0xC0, 0xD6, 1, 32},    {0xD8, 0xDE, 1, 32},        {0x100, 0x12E, 2, 1},
    {0x132, 0x136, 2, 1},   {0x139, 0x147, 2, 1},   {0x14A, 0x176, 2, 1},       {0x178, 0x178, 1, -121},
    {0x179, 0x17D, 2, 1},   {0x1A0, 0x1A4, 2, 1},   {0x1AF, 0x1AF, 1, 1},       {0x1CD, 0x1DB, 2, 1},
    {0x1DE, 0x1EE, 2, 1},   {0x1F8, 0x21E, 2, 1},   {0x386, 0x386, 1, 38},      {0x388, 0x38A, 1, 37},
    {0x38C, 0x38C, 1, 64},  {0x38E, 0x38F, 1, 63},  {0x391, 0x3A1, 1, 32},      {0x3A3, 0x3AB, 1, 32},
    {0x3C2, 0x3C2, 1, 1},   {0x400, 0x40F, 1, 80},  {0x410, 0x42F, 1, 32},      {0x460, 0x480, 2, 1},
    {0x48A, 0x4BE, 2, 1},   {0x4C1, 0x4CD, 2, 1},   {0x4D0, 0x52E, 2, 1},       {0x531, 0x556, 1, 48},
    {0x1E00, 0x1E94, 2, 1}, {0x1EA0, 0x1EFE, 2, 1}, {0x1E9E, 0x1E9E, 1, -7615}, {0xFF21, 0xFF3A, 1, 32},
};

int32_t LowerCase(int32_t code) {
  for (const Capitals& range : kCapitals) {
    if (code >= range.first && code <= range.last && (code - range.first) % range.step == 0) {
      return code + range.to_lower;
    }
  }
  return code;
}

// `character`: one valid sequence.
void AppendLowerCase(std::string_view character, std::string& out) {
  constexpr size_t kLongestCapital = 3;
  if (character.size() > kLongestCapital) {
    out += character;
    return;
  }
  int32_t code = static_cast<unsigned char>(character[0]) & (character.size() == 1 ? 0x7F : 0x7F >> character.size());
  for (const char next : character.substr(1)) {
    code = code << 6 | (next & 0x3F);
  }
  code = LowerCase(code);
  const int more = code < 0x80 ? 0 : code < 0x800 ? 1 : 2;
  out += static_cast<char>((more == 0 ? 0 : more == 1 ? 0xC0 : 0xE0) | code >> (6 * more));
  for (int i = more - 1; i >= 0; --i) {
    out += static_cast<char>(0x80 | (code >> (6 * i) & 0x3F));
  }
}

void AppendHexByte(unsigned char byte, std::string& out) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  out += kDigits[byte >> 4];
  out += kDigits[byte & 0xF];
}

// No name contains "~" once it is encoded, so none can be chosen to equal the short form of another.
std::string ShortenSegment(std::string segment, size_t bytes_max) {
  if (segment.size() <= bytes_max) {
    return segment;
  }
  const crypto::Digest hash = crypto::Sha256Of(segment);
  segment.resize(Utf8PrefixSize(std::string_view(segment).substr(0, bytes_max - kHashMarkSize)));
  segment += '~';
  for (size_t i = 0; i < kHashBytes; ++i) {
    AppendHexByte(hash[i], segment);
  }
  return segment;
}

}  // namespace

std::string PersonSegment(std::string_view name) {
  constexpr std::string_view kBlank = " \t\r\n";
  constexpr std::string_view kReserved = "/%~*\x7f";
  name.remove_prefix(std::min(name.find_first_not_of(kBlank), name.size()));
  name = name.substr(0, name.find_last_not_of(kBlank) + 1);
  const bool dots = name == "." || name == "..";
  std::string segment;
  while (!name.empty()) {
    const auto byte = static_cast<unsigned char>(name[0]);
    const size_t length = Utf8SequenceLength(name);
    if (length == 0 || dots || byte < ' ' || kReserved.find(name[0]) != std::string_view::npos) {
      AppendHexByte(byte, segment += '%');
    } else {
      AppendLowerCase(name.substr(0, length), segment);
    }
    name.remove_prefix(std::max<size_t>(length, 1));
  }
  return ShortenSegment(std::move(segment), kPersonBytesMax);
}

std::string PersonPath(std::string_view key_path, std::string_view segment, const SharedLimits* limits) {
  constexpr size_t kPathMax = decltype(UsageRecord::user_path)::kBytesMax;
  std::string path = std::string(key_path == "/" ? "" : key_path) + "/";
  if (segment.empty() || path.size() + std::min(segment.size(), kHashMarkSize) > kPathMax) {
    return "";
  }
  path += ShortenSegment(std::string(segment), kPathMax - path.size());
  if (limits != nullptr && !limits->by_path.contains(path)) {
    if (const auto spelled = limits->spellings.find(path);
        spelled != limits->spellings.end() && spelled->second.size() <= kPathMax) {
      return spelled->second;
    }
  }
  return path;
}

}  // namespace aurora::model
