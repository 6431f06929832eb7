#include "dataplane/http/payload/form_parts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

constexpr size_t kDelimiterMax = 74;  // "--" and 70 characters, and a little
constexpr std::string_view kLineEnd = "\r\n";
constexpr std::string_view kHeadersEnd = "\r\n\r\n";

std::string_view WithoutSpaces(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t"), text.size()));
  return text.substr(0, text.find_last_not_of(" \t") + 1);
}

// Removes the first piece of `text` and its separator, and returns the piece.
std::string_view TakePiece(std::string_view& text, std::string_view separator) {
  const std::string_view piece = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(piece.size() + separator.size(), text.size()));
  return piece;
}

bool IsHeaderName(std::string_view name) {
  return !name.empty() &&
         std::ranges::all_of(name, [](char c) { return c == '-' || absl::ascii_isalnum(static_cast<uint8_t>(c)); });
}

// Removes the value of a parameter and the ";" after it. A quoted value keeps its escapes. Nothing: it is malformed.
std::optional<std::string_view> TakeParameterValue(std::string_view& text) {
  if (!text.starts_with('"')) {
    const std::string_view token = WithoutSpaces(TakePiece(text, ";"));
    return token.find_first_of("\"\\=") == std::string_view::npos ? std::optional(token) : std::nullopt;
  }
  size_t end = 1;
  while (end < text.size() && text[end] != '"') {
    end += text[end] == '\\' ? 2U : 1U;
  }
  if (end >= text.size()) {
    return std::nullopt;
  }
  const std::string_view value = text.substr(1, end - 1);
  text.remove_prefix(end + 1);
  // Some parsers split at every ";", and find another parameter within the quotes.
  const bool hides_parameter = value.find('=', value.find(';')) != std::string_view::npos;
  return WithoutSpaces(TakePiece(text, ";")).empty() && !hides_parameter ? std::optional(value) : std::nullopt;
}

// `form-data; name="file"; filename="a.wav"`. False: parsers differ in what it says.
bool ReadDisposition(std::string_view text, FormPart& part) {
  bool named = false;
  bool has_file_name = false;
  bool clear = IsHeaderName(WithoutSpaces(TakePiece(text, ";")));
  while (clear && !(text = WithoutSpaces(text)).empty()) {
    const std::string_view key = TakePiece(text, "=");
    const std::optional<std::string_view> value = TakeParameterValue(text);
    if (!value.has_value()) {
      return false;
    }
    if (http::EqualsIgnoreCase(key, "name")) {
      part.name = *value;
      clear = !std::exchange(named, true) && value->find('\\') == std::string_view::npos;
    } else if (http::EqualsIgnoreCase(key, "filename")) {
      part.file = !value->empty();
      clear = !std::exchange(has_file_name, true);
    } else if (http::EqualsIgnoreCase(key, "filename*")) {  // utf-8''a.wav
      part.file = (part.file || !has_file_name) && !value->empty() && !value->ends_with('\'');
    } else {
      clear = IsHeaderName(key);
    }
  }
  return clear;
}

// False: parsers differ in what they say. At a line that is no header, a lenient one begins the content.
bool ReadPartHeaders(FormPart& part) {
  bool clear = true;
  bool disposed = false;
  bool typed = false;
  for (std::string_view lines = part.headers; !lines.empty();) {
    const std::string_view line = TakePiece(lines, kLineEnd);
    std::string_view value = line;
    const std::string_view name = TakePiece(value, ":");
    value = WithoutSpaces(value);
    clear &= IsHeaderName(name) && name != line && line.find_first_of(kLineEnd) == std::string_view::npos;
    if (http::EqualsIgnoreCase(name, "content-disposition")) {
      clear &= !std::exchange(disposed, true) && ReadDisposition(value, part);
    } else if (http::EqualsIgnoreCase(name, "content-type")) {
      clear &= !std::exchange(typed, true) && !http::StartsWithIgnoreCase(value, "multipart/");
      part.type = value;
    } else if (http::EqualsIgnoreCase(name, "content-transfer-encoding")) {
      clear &= http::EqualsIgnoreCase(value, "binary") || http::EqualsIgnoreCase(value, "8bit") ||
               http::EqualsIgnoreCase(value, "7bit");
    }
  }
  return clear;
}

struct Delimiter {
  size_t at = scan::kNone;     // the first one that begins a line, however lines end
  bool after_another = false;  // that ends a line; Django begins a part there too
};

// Requires: `text` does not begin with the delimiter.
Delimiter FindDelimiter(std::string_view text, std::string_view delimiter) {
  Delimiter found{scan::Find(text, delimiter)};
  while (found.at != scan::kNone && text[found.at - 1] != '\r' && text[found.at - 1] != '\n') {
    const size_t end = found.at + delimiter.size();
    found.after_another |= text.substr(end, 1).find_first_of(kLineEnd) == 0;
    found.at = scan::Find(text, delimiter, end);
  }
  return found;
}

}  // namespace

FormEnd ForEachFormPart(std::string_view body, absl::FunctionRef<void(const FormPart&)> take) {
  const std::string_view delimiter = body.substr(0, body.substr(0, kDelimiterMax + 1).find_first_of(kLineEnd));
  if (!delimiter.starts_with("--") || delimiter.size() == body.size()) {
    return FormEnd::kMalformed;
  }
  std::string_view rest = body.substr(delimiter.size());
  while (rest.starts_with(kLineEnd)) {
    const Delimiter next = FindDelimiter(rest, delimiter);
    std::string_view text = rest.substr(0, next.at);
    if (next.at == scan::kNone || !text.ends_with(kLineEnd)) {
      return FormEnd::kMalformed;
    }
    text.remove_suffix(kLineEnd.size());
    const size_t headers_end = scan::Find(text, kHeadersEnd);
    if (headers_end == scan::kNone) {
      return FormEnd::kMalformed;
    }
    FormPart part;
    part.headers = text.substr(kLineEnd.size(), headers_end);
    part.content = text.substr(headers_end + kHeadersEnd.size());
    part.ambiguous = !ReadPartHeaders(part) || next.after_another;
    take(part);
    rest.remove_prefix(next.at + delimiter.size());
  }
  if (!rest.starts_with("--") || scan::Contains(rest.substr(1), delimiter)) {
    return FormEnd::kMalformed;
  }
  return rest.find_first_not_of("- \t\r\n") == std::string_view::npos ? FormEnd::kClean : FormEnd::kEpilogue;
}

}  // namespace aurora::llm
