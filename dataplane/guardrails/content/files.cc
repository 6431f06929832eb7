#include "dataplane/guardrails/content/files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/escaping.h"
#include "dataplane/base/json/json_writer.h"
#include "shared/base/utf8.h"
#include "shared/http/message.h"

namespace aurora::guard {
namespace {

// The decoders here read what the most lenient decoder of a provider would read, which a library would reject.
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

// Removes the first byte or escape of a JSON string, and returns the first byte that it stands for.
char TakeCharacter(std::string_view& content) {
  if (const char first = content[0]; first != '\\') {
    content.remove_prefix(1);
    return first;
  }
  const std::string_view escape = content.substr(0, content.starts_with("\\u") ? 6 : 2);
  content.remove_prefix(escape.size());
  std::string plain;
  dialect::AppendUnescaped(plain, escape);
  return plain[0];
}

// Readers of PDF skip up to 1 KiB before its mark. A text that only mentions the mark has no stream.
bool IsPdf(std::string_view bytes) {
  constexpr size_t kSkippedBytesMax = 1024;
  return bytes.substr(0, kSkippedBytesMax).find("%PDF-") != std::string_view::npos &&
         bytes.find("endstream") != std::string_view::npos;
}

// It begins with the name of a file, which may resemble any mark.
bool IsTar(std::string_view bytes) {
  constexpr size_t kMarkAt = 257;
  return bytes.size() > kMarkAt && bytes[kMarkAt - 1] == '\0' && bytes.substr(kMarkAt).starts_with("ustar");
}

// `media`: the file declares a type of media.
bool IsDocument(std::string_view bytes, bool media) {
  const auto begins = [&](std::string_view mark) {  // raw sound may begin with any two bytes
    return bytes.starts_with(mark) && (!media || mark.size() > 2);
  };
  return std::ranges::any_of(kDocumentMarks, begins) || IsPdf(bytes) || IsTar(bytes);
}

// Whether the bytes begin like a known format of pictures, sound or video. Several marks are also words, which the
// binary fields after them tell from a text.
bool HasMediaMark(std::string_view bytes) {
  using namespace std::string_view_literals;
  constexpr std::string_view kMarks[] = {"\x89PNG",
                                         "\xFF\xD8\xFF",
                                         "GIF8",
                                         "BM",
                                         "II*",
                                         "MM\0*"sv,
                                         "RIFF",
                                         "RF64",
                                         "FORM",
                                         "ID3",
                                         "OggS",
                                         "fLaC",
                                         "caff",
                                         "#!AMR",
                                         "FLV",
                                         "\x1A\x45\xDF\xA3",
                                         "\x30\x26\xB2\x75",
                                         "\0\0\x01"sv};
  constexpr size_t kHeaderBytes = 24;
  const std::string_view header = bytes.substr(0, kHeaderBytes);
  const std::string_view frame = bytes.substr(std::min(bytes.find_first_not_of('\0'), bytes.size()));
  if (frame.size() > 1 && frame[0] == '\xFF' && (frame[1] & 0xE0) == 0xE0) {
    return true;  // a frame of MP3 or AAC
  }
  return std::ranges::any_of(header, IsBinaryByte) &&
         (header.find("ftyp") == 4 || header.find("moov") == 4 || header.find("wide") == 4 ||
          header.find("mdat") == 4 ||
          std::ranges::any_of(kMarks, [header](std::string_view mark) { return header.starts_with(mark); }));
}

// As in "data:image/png;base64,<data>". Lenient decoders skip the brackets, but most base64 has letters of both cases.
bool IsPlaceholder(std::string_view payload) {
  constexpr size_t kBytesMax = 40;
  const auto lacks = [payload](std::string_view bytes) {
    return payload.find_first_of(bytes) == std::string_view::npos;
  };
  return payload.size() <= kBytesMax && payload.find_first_of("<{[$.") == 0 && lacks("\\%") &&
         (lacks(kBase64Digits.substr(0, 26)) || lacks(kBase64Digits.substr(26, 26))) && !MayDecodeToText(payload);
}

}  // namespace

bool IsMediaType(std::string_view type) {
  const bool picture = http::StartsWithIgnoreCase(type, "image") &&
                       !http::StartsWithIgnoreCase(type.substr(type.find('/') + 1), "svg");  // also after "\/"
  return picture || http::StartsWithIgnoreCase(type, "audio") || http::StartsWithIgnoreCase(type, "video");
}

bool IsUtf8Text(std::string_view bytes) {
  return !IsDocument(bytes, false) && bytes.find('\0') == std::string_view::npos && IsUtf8(bytes);
}

FileKind KindOfFile(std::string_view type, std::string_view bytes) {
  const bool media = IsMediaType(type);
  if (IsDocument(bytes, media) ||
      (type.find("pdf") != std::string_view::npos && bytes.find("%PDF-") != std::string_view::npos)) {
    return FileKind::kUnreadable;
  }
  if (std::ranges::none_of(bytes, IsBinaryByte) && (!media || (!bytes.empty() && IsUtf8(bytes)))) {
    return FileKind::kText;
  }
  if (media) {
    return bytes.starts_with("<svg") || bytes.starts_with("<?xml") ? FileKind::kUnreadable : FileKind::kMedia;
  }
  const auto names = [type](std::string_view format) { return type.find(format) != std::string_view::npos; };
  const bool has_text = http::StartsWithIgnoreCase(type, "text") || names("json") || names("xml") || names("pdf");
  return has_text || !HasMediaMark(bytes) ? FileKind::kUnreadable : FileKind::kMedia;
}

FileKind KindOfBase64(std::string_view type, std::string_view content) {
  constexpr size_t kFrontBytes = 128;
  const bool media = IsMediaType(type);
  std::string bytes;
  const std::string_view front = content.substr(0, kFrontBytes);
  if (media && AppendFromBase64(bytes, front.substr(0, front.find('\\'))) && bytes.size() > sizeof "SQLite format" &&
      std::ranges::any_of(bytes, IsBinaryByte)) {
    return MayDecodeToText(content) ? FileKind::kUnreadable : KindOfFile(type, bytes);  // a picture need not be decoded
  }
  bytes.clear();
  const bool valid = AppendFromBase64(bytes, content);
  const FileKind kind = KindOfFile(type, bytes);
  // Words are valid base64 too, and some decoders skip what is not.
  const bool sure = valid && content.find(' ') == std::string_view::npos;
  const bool known = kind == FileKind::kMedia ? (sure || media) && !MayDecodeToText(content) : sure;
  return known ? kind : FileKind::kUnreadable;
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

bool MayDecodeToText(std::string_view content) {
  constexpr size_t kTextBytesMin = 8;  // less is often a text by chance
  std::string bytes;
  const auto is_text = [&bytes] { return bytes.size() >= kTextBytesMin && IsUtf8(bytes); };
  uint32_t bits = 0;
  int count = 0;
  int padding = 0;
  bool padded = false;
  while (!content.empty()) {
    const char c = TakeCharacter(content);
    const uint8_t value = kBase64Values[static_cast<uint8_t>(c)];
    if (value >= kBase64Digits.size() || c == '-' || c == '_') {
      // Some decoders stop at the first padding that completes a group, and others go on.
      if (c == '=' && 2 * ++padding == count && count < 6 && !std::exchange(padded, true) && is_text()) {
        return true;
      }
      continue;
    }
    padding = 0;
    bits = bits << 6 | value;
    if (count += 6; count >= 8) {
      count -= 8;
      if (bytes += static_cast<char>(bits >> count & 0xFF); IsBinaryByte(bytes.back())) {
        return false;  // so only the beginning of media is read
      }
    }
  }
  return is_text();
}

bool IsAmbiguousBase64(std::string_view content) {
  std::string plain;
  dialect::AppendUnescaped(plain, content);
  return plain.find('-') != std::string::npos || plain.find('_') != std::string::npos ||
         plain.find_first_not_of("=\r\n", plain.find('=')) != std::string::npos;
}

std::string ToBase64(std::string_view bytes) {
  return absl::Base64Escape({bytes.data(), bytes.size()});
}

bool MayBeBase64Url(std::string_view content) {
  if (content.substr(0, 1).find_first_of("dD \\") != 0) {
    return false;
  }
  std::string front;
  dialect::AppendUnescaped(front, content.substr(0, std::min(content.find(','), content.size()) + 1));
  const size_t comma = front.find(',');
  const bool payload_follows = comma + 1 == front.size() && content.find(',') != std::string_view::npos;
  if (comma == std::string::npos || (payload_follows && IsPlaceholder(content.substr(content.find(',') + 1)))) {
    return false;
  }
  front.resize(comma);
  std::erase_if(front, [](char c) { return static_cast<uint8_t>(c) <= ' '; });
  return http::StartsWithIgnoreCase(front, "data:") &&
         http::EqualsIgnoreCase(front.substr(front.rfind(';') + 1), "base64");
}

}  // namespace aurora::guard
