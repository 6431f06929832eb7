#include "shared/crypto/encoding.h"

#include <array>
#include <cstdint>

namespace aurora::crypto {
namespace {

constexpr std::string_view kStandard =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrl =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr uint8_t kForeign = 0xff;

constexpr std::array<uint8_t, 256> Reverse(std::string_view alphabet) {
  std::array<uint8_t, 256> table{};
  for (uint8_t& entry : table) {
    entry = kForeign;
  }
  for (size_t i = 0; i < alphabet.size(); ++i) {
    table[static_cast<uint8_t>(alphabet[i])] = static_cast<uint8_t>(i);
  }
  return table;
}

constexpr std::array<uint8_t, 256> kFromStandard = Reverse(kStandard);
constexpr std::array<uint8_t, 256> kFromUrl = Reverse(kUrl);

std::string Encode(std::string_view bytes, std::string_view alphabet, bool pad) {
  std::string out((bytes.size() + 2) / 3 * 4, '=');
  char* to = out.data();
  const auto byte = [bytes](size_t at) { return uint32_t{static_cast<uint8_t>(bytes[at])}; };
  const auto write = [&to, digits = alphabet.data()](uint32_t bits) {
    *to++ = digits[bits >> 18];
    *to++ = digits[(bits >> 12) & 0x3f];
    *to++ = digits[(bits >> 6) & 0x3f];
    *to++ = digits[bits & 0x3f];
  };
  size_t at = 0;
  for (; at + 3 <= bytes.size(); at += 3) {
    write(byte(at) << 16 | byte(at + 1) << 8 | byte(at + 2));
  }

  if (const size_t rest = bytes.size() - at; rest > 0) {
    write(byte(at) << 16 | (rest == 2 ? byte(at + 1) << 8 : 0));
    out.resize(out.size() - (3 - rest));
    out.append(pad ? 3 - rest : 0, '=');
  }
  return out;
}

std::optional<std::string> Decode(std::string_view digits, const std::array<uint8_t, 256>& table) {
  if (digits.size() % 4 == 1) {
    return std::nullopt;
  }
  std::string out;
  out.reserve(digits.size() * 3 / 4);
  uint32_t bits = 0;
  int held = 0;
  for (const char c : digits) {
    const uint8_t value = table[static_cast<uint8_t>(c)];
    if (value == kForeign) {
      return std::nullopt;
    }
    bits = (bits << 6) | value;
    held += 6;
    if (held >= 8) {
      held -= 8;
      out.push_back(static_cast<char>((bits >> held) & 0xff));
    }
  }
  // Unused bits must be zero. Otherwise two texts would stand for the same bytes.
  if ((bits & ((1U << held) - 1)) != 0) {
    return std::nullopt;
  }
  return out;
}

int HexValue(char c) {
  if (c >= '0' && c <= '9') {
    return c - '0';
  }
  if (c >= 'a' && c <= 'f') {
    return c - 'a' + 10;
  }
  return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

}  // namespace

std::string Base64Encode(std::string_view bytes) {
  return Encode(bytes, kStandard, true);
}
std::string Base64UrlEncode(std::string_view bytes) {
  return Encode(bytes, kUrl, false);
}

std::optional<std::string> Base64Decode(std::string_view text) {
  if (text.size() % 4 != 0) {
    return std::nullopt;
  }
  if (text.ends_with("==")) {
    text.remove_suffix(2);
  } else if (text.ends_with('=')) {
    text.remove_suffix(1);
  }
  return Decode(text, kFromStandard);
}

std::optional<std::string> Base64UrlDecode(std::string_view text) {
  return Decode(text, kFromUrl);
}

std::string HexLower(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string out;
  out.reserve(bytes.size() * 2);
  for (const char c : bytes) {
    out.push_back(kDigits[static_cast<uint8_t>(c) >> 4]);
    out.push_back(kDigits[static_cast<uint8_t>(c) & 0x0f]);
  }
  return out;
}

std::optional<std::string> HexDecode(std::string_view text) {
  if (text.size() % 2 != 0) {
    return std::nullopt;
  }
  std::string out;
  out.reserve(text.size() / 2);
  for (size_t i = 0; i < text.size(); i += 2) {
    const int high = HexValue(text[i]);
    const int low = HexValue(text[i + 1]);
    if (high < 0 || low < 0) {
      return std::nullopt;
    }
    out.push_back(static_cast<char>(high * 16 + low));
  }
  return out;
}

}  // namespace aurora::crypto
