#include "dataplane/guardrails/content/files.h"

#include <algorithm>
#include <array>

#include "dataplane/base/json/json_writer.h"
#include "shared/base/utf8.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kBase64Digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr uint8_t kNoDigit = 64;
constexpr uint8_t kFiller = 65;
constexpr std::array<uint8_t, 256> kBase64Values = [] {
  std::array<uint8_t, 256> values{};
  values.fill(kNoDigit);
  for (size_t i = 0; i < kBase64Digits.size(); ++i) {
    values[static_cast<uint8_t>(kBase64Digits[i])] = static_cast<uint8_t>(i);
  }
  values['-'] = values['+'];
  values['_'] = values['/'];
  values[' '] = values['\t'] = values['\r'] = values['\n'] = kFiller;
  return values;
}();

// The first bytes of PDF, ZIP (which Office uses), older Office files, gzip, UTF-16 in both byte orders, Parquet and
// SQLite.
constexpr std::string_view kDocumentMarks[] = {"%PDF-",    "PK\x03\x04", "\xD0\xCF\x11\xE0", "\x1F\x8B", "\xFF\xFE",
                                               "\xFE\xFF", "PAR1",       "SQLite format"};

// Control characters other than white space and the escape of terminal colors.
bool IsBinaryByte(char c) {
  const auto byte = static_cast<uint8_t>(c);
  return byte < ' ' && (byte < '\t' || byte > '\r') && byte != 0x1B;
}

// Text with a stray control character, or UTF-16 without a mark. Of the bytes of sound or pixels, fewer than half are
// printable, but a header followed by silence can look like text.
bool IsMostlyText(std::string_view bytes) {
  constexpr size_t kSampleBytes = 4096;
  bytes = bytes.substr(0, kSampleBytes);
  const auto zeros = static_cast<size_t>(std::count(bytes.begin(), bytes.end(), '\0'));
  const auto text = static_cast<size_t>(
      std::count_if(bytes.begin(), bytes.end(), [](char c) { return !IsBinaryByte(c) && (c & 0x80) == 0; }));
  const bool container = bytes.starts_with("RIFF") || bytes.starts_with("ID3") || bytes.find("ftyp") == 4;
  return !container && 3 * text >= bytes.size() && 20 * text >= 19 * (bytes.size() - zeros);
}

}  // namespace

bool IsMediaType(std::string_view type) {
  const bool picture = http::StartsWithIgnoreCase(type, "image") &&
                       !http::StartsWithIgnoreCase(type.substr(type.find('/') + 1), "svg");  // also after "\/"
  return picture || http::StartsWithIgnoreCase(type, "audio") || http::StartsWithIgnoreCase(type, "video");
}

FileKind KindOfFile(std::string_view type, std::string_view bytes) {
  const bool media = IsMediaType(type);
  const auto begins = [&](std::string_view mark) {  // raw sound may begin with any two bytes
    return bytes.starts_with(mark) && (!media || mark.size() > 2);
  };
  if (std::ranges::any_of(kDocumentMarks, begins)) {
    return FileKind::kUnreadable;
  }
  if (std::ranges::none_of(bytes, IsBinaryByte) && (!media || (!bytes.empty() && ValidUtf8(bytes) == bytes))) {
    return FileKind::kText;
  }
  if (media) {
    return bytes.starts_with("<svg") || bytes.starts_with("<?xml") ? FileKind::kUnreadable : FileKind::kMedia;
  }
  const auto names = [type](std::string_view format) { return type.find(format) != std::string_view::npos; };
  const bool has_text = http::StartsWithIgnoreCase(type, "text") || names("json") || names("xml") || names("pdf");
  return has_text || IsMostlyText(bytes) ? FileKind::kUnreadable : FileKind::kMedia;
}

FileKind KindOfBase64(std::string_view type, std::string_view content) {
  constexpr size_t kFrontBytes = 128;
  const bool media = IsMediaType(type);
  std::string bytes;
  const std::string_view front = content.substr(0, kFrontBytes);
  if (media && AppendFromBase64(bytes, front.substr(0, front.find('\\'))) && bytes.size() > sizeof "SQLite format" &&
      std::ranges::any_of(bytes, IsBinaryByte)) {
    return KindOfFile(type, bytes);  // a picture need not be decoded
  }
  bytes.clear();
  const bool valid = AppendFromBase64(bytes, content);
  const FileKind kind = KindOfFile(type, bytes);
  // Words are valid base64 too, and some decoders skip what is not.
  const bool sure = valid && content.find(' ') == std::string_view::npos;
  return sure || (media && kind == FileKind::kMedia) ? kind : FileKind::kUnreadable;
}

bool AppendFromBase64(std::string& out, std::string_view content) {
  std::string unescaped;
  if (content.find('\\') != std::string_view::npos) {
    dialect::AppendUnescaped(unescaped, content);
    content = unescaped;
  }
  out.reserve(out.size() + content.size() / 4 * 3);
  uint32_t bits = 0;
  int count = 0;
  for (const char c : content) {
    const uint8_t value = kBase64Values[static_cast<uint8_t>(c)];
    if (c == '=') {
      count = 0;
    } else if (value == kNoDigit) {
      return false;
    } else if (value != kFiller) {
      bits = bits << 6 | value;
      count += 6;
    }
    if (count >= 8) {
      count -= 8;
      out += static_cast<char>(bits >> count & 0xFF);
    }
  }
  return true;
}

std::string ToBase64(std::string_view bytes) {
  std::string out;
  for (size_t at = 0; at < bytes.size(); at += 3) {
    const size_t size = std::min<size_t>(3, bytes.size() - at);
    uint32_t bits = 0;
    for (size_t i = 0; i < 3; ++i) {
      bits = bits << 8 | (i < size ? static_cast<uint8_t>(bytes[at + i]) : 0u);
    }
    for (size_t i = 0; i < 4; ++i) {
      out += i <= size ? kBase64Digits[bits >> (18 - 6 * i) & 63] : '=';
    }
  }
  return out;
}

}  // namespace aurora::guard
