#include "shared/crypto/encoding.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "shared/base/status.h"

namespace aurora::crypto {
namespace {

// Abseil also accepts spaces, other padding and unused bits that are not zero, so that several texts would stand for
// the same bytes. Whole groups of three bytes have one text of the right length, so only the rest is encoded again.
bool IsCanonical(std::string_view text, std::string_view bytes, std::string (*encode)(std::string_view)) {
  const size_t groups = bytes.size() / 3;
  const std::string rest = encode(bytes.substr(3 * groups));
  return text.size() == 4 * groups + rest.size() && text.ends_with(rest);
}

}  // namespace

std::string Base64Encode(std::string_view bytes) {
  return absl::Base64Escape(Absl(bytes));
}

std::string Base64UrlEncode(std::string_view bytes) {
  return absl::WebSafeBase64Escape(Absl(bytes));
}

std::optional<std::string> Base64Decode(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape(Absl(text), &bytes) || !IsCanonical(text, bytes, Base64Encode)) {
    return std::nullopt;
  }
  return bytes;
}

std::optional<std::string> Base64UrlDecode(std::string_view text) {
  std::string bytes;
  if (!absl::WebSafeBase64Unescape(Absl(text), &bytes) || !IsCanonical(text, bytes, Base64UrlEncode)) {
    return std::nullopt;
  }
  return bytes;
}

std::string HexLower(std::string_view bytes) {
  return absl::BytesToHexString(Absl(bytes));
}

std::optional<std::string> HexDecode(std::string_view text) {
  if (text.size() % 2 != 0 || !std::ranges::all_of(text, absl::ascii_isxdigit)) {
    return std::nullopt;
  }
  return absl::HexStringToBytes(Absl(text));
}

}  // namespace aurora::crypto
