#include "dataplane/http/payload/form_parts.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "shared/http/encoder.h"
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
  return !name.empty() && !name.starts_with('-') &&
         std::ranges::all_of(name, [](char c) { return c == '-' || absl::ascii_isalnum(static_cast<uint8_t>(c)); });
}

// Some parsers split at every ";", and find another parameter within the quotes of a value.
bool HidesName(std::string_view value) {
  for (TakePiece(value, ";"); !value.empty();) {
    const std::string_view piece = WithoutSpaces(TakePiece(value, ";"));
    if ((http::StartsWithIgnoreCase(piece, "name") || http::StartsWithIgnoreCase(piece, "filename")) &&
        piece.find('=') != std::string_view::npos) {
      return true;
    }
  }
  return false;
}

// Whether anything is left of it when a parser has stripped it.
bool IsFileName(std::string_view name) {
  return name.find_first_not_of(" \t<>\"'\\/.") != std::string_view::npos;
}

// Removes the value of a parameter and the ";" after it. A quoted value keeps its escapes. Nothing: it is malformed.
std::optional<std::string_view> TakeParameterValue(std::string_view& text) {
  if (!text.starts_with('"')) {
    const std::string_view token = WithoutSpaces(TakePiece(text, ";"));
    return token.empty() || http::IsToken(token) ? std::optional(token) : std::nullopt;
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
  return WithoutSpaces(TakePiece(text, ";")).empty() && !HidesName(value) ? std::optional(value) : std::nullopt;
}

// `form-data; name="file"; filename="a.wav"`. False: parsers differ in what it says.
bool ReadDisposition(std::string_view text, FormPart& part) {
  bool named = false;
  std::optional<bool> plain_file;  // whether each of the two parameters has a file name
  std::optional<bool> encoded_file;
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
      part.file_name = *value;
      clear = !std::exchange(plain_file, IsFileName(*value)).has_value();
    } else if (http::EqualsIgnoreCase(key, "filename*")) {
      constexpr std::string_view kUtf8 = "utf-8''";
      const bool names_file = http::StartsWithIgnoreCase(*value, kUtf8) && IsFileName(value->substr(kUtf8.size()));
      part.encoded_file_name = names_file ? value->substr(kUtf8.size()) : *value;
      clear = !std::exchange(encoded_file, names_file).has_value();
    } else {
      clear = IsHeaderName(key);
    }
  }
  // Without `filename`, Starlette reads a field, which is harmless only where it expects a file.
  part.file = plain_file.value_or(encoded_file.has_value() && part.name == "file") && encoded_file.value_or(true);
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
  bool after_another = false;  // within a line; Django begins a part there too
};

// Requires: `text` does not begin with the delimiter.
Delimiter FindDelimiter(std::string_view text, std::string_view delimiter) {
  Delimiter found{scan::Find(text, delimiter)};
  while (found.at != scan::kNone && text[found.at - 1] != '\r' && text[found.at - 1] != '\n') {
    found = {scan::Find(text, delimiter, found.at + delimiter.size()), true};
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
    const std::string_view text = rest.substr(0, next.at);
    if (next.at == scan::kNone || !text.ends_with(kLineEnd)) {
      return FormEnd::kMalformed;
    }
    const size_t headers_end = scan::Find(text, kHeadersEnd);
    if (headers_end == scan::kNone) {
      return FormEnd::kMalformed;
    }
    FormPart part;
    part.headers = text.substr(kLineEnd.size(), headers_end);
    part.content = text.substr(headers_end + kHeadersEnd.size());
    part.content.remove_suffix(std::min(kLineEnd.size(), part.content.size()));
    // If the delimiter follows the blank line at once, some parsers take it for content.
    part.ambiguous = !ReadPartHeaders(part) || next.after_another || text.size() == headers_end + kHeadersEnd.size();
    take(part);
    rest.remove_prefix(next.at + delimiter.size());
  }
  if (!rest.starts_with("--") || scan::Contains(rest.substr(1), delimiter)) {
    return FormEnd::kMalformed;
  }
  return rest.find_first_not_of("- \t\r\n") == std::string_view::npos ? FormEnd::kClean : FormEnd::kEpilogue;
}

}  // namespace aurora::llm
