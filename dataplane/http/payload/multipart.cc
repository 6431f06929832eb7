#include "dataplane/http/payload/multipart.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

constexpr size_t kDelimiterMax = 74;  // "--" and 70 characters, and a little
constexpr size_t kPartHeadersMax = 8192;

// Whether the part's header lines name a field, which is given with and without quotes.
bool IsField(std::string_view lines, std::string_view quoted, std::string_view plain) {
  while (!lines.empty()) {
    const size_t end = scan::Find(lines, "\r\n");
    const std::string_view line = lines.substr(0, end);
    lines.remove_prefix(end == std::string_view::npos ? lines.size() : end + 2);
    constexpr std::string_view kName = "content-disposition:";
    if (http::StartsWithIgnoreCase(line, kName)) {
      for (const std::string_view name : {quoted, plain}) {
        const size_t at = scan::Find(line, name);
        // "filename=" ends in "name=" too, and after another parameter it may be a part of that one's value.
        if (at != std::string_view::npos && line.find('=') > at && (line[at - 1] == ' ' || line[at - 1] == ';') &&
            (at + name.size() == line.size() || line[at + name.size()] == ';')) {
          return true;
        }
      }
    }
  }
  return false;
}

// Whether a lenient parser may take the part for the field `model`, as in `Name = "model"`.
bool MayBeModel(std::string_view lines) {
  std::string plain = absl::AsciiStrToLower(std::string(lines));
  const bool folded = scan::Contains(plain, "\n ") || scan::Contains(plain, "\n\t");
  std::erase_if(plain, [](char c) { return c == ' ' || c == '\t' || c == '"' || c == '\'' || c == '\\'; });
  std::ranges::replace_if(
      plain, [](char c) { return c == '\r' || c == '\n'; }, ';');
  return scan::Contains(plain += ';', folded ? "model" : ";name=model;") || scan::Contains(plain, ";name*");
}

// The next place where some parser may find the delimiter: at the beginning of a line, however lines end.
size_t FindDelimiter(std::string_view text, std::string_view delimiter, size_t from) {
  size_t at = scan::Find(text, delimiter, from);
  while (at != scan::kNone && text[at - 1] != '\r' && text[at - 1] != '\n') {
    at = scan::Find(text, delimiter, at + delimiter.size());
  }
  return at;
}

bool NamesOtherBoundary(std::string_view line, std::string_view boundary) {
  constexpr std::string_view kName = "boundary";
  for (size_t at = line.find(';'); at != std::string_view::npos; at = line.find(';')) {
    line.remove_prefix(std::min(line.find_first_not_of("; \t", at), line.size()));
    if (http::StartsWithIgnoreCase(line, kName)) {
      std::string_view value = line.substr(0, line.find(';')).substr(kName.size());
      value = value.substr(0, value.find_last_not_of(' ') + 1);
      if ((value != "=" + std::string(boundary) && value != "=\"" + std::string(boundary) + '"') ||
          boundary.find_first_of("\"\\") != std::string_view::npos) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace

MultipartScan ScanMultipart(std::string_view text) {
  MultipartScan out;
  const size_t first = text.substr(0, kDelimiterMax + 2).find("\r\n");
  if (text.substr(0, 2) != "--" || first == std::string_view::npos || first > kDelimiterMax) {
    return out;
  }
  const std::string_view delimiter = text.substr(0, first);
  size_t pos = first + 2;
  for (size_t part = 0; part < kPartsMax; ++part) {
    const size_t head_end = scan::Find(text, "\r\n\r\n", pos);
    const size_t next = FindDelimiter(text, delimiter, pos);
    const size_t end = next - 2;
    if (next == scan::kNone || head_end - pos > kPartHeadersMax || end < head_end + 4 ||
        text.substr(end, 2) != "\r\n") {
      return out;
    }
    const std::string_view lines = text.substr(pos, head_end - pos);
    if (IsField(lines, "name=\"user\"", "name=user")) {
      out.user = text.substr(head_end + 4, end - head_end - 4);
    }
    if (IsField(lines, "name=\"model\"", "name=model")) {
      if (out.model_at.end != 0) {
        return out;
      }
      out.model = text.substr(head_end + 4, end - head_end - 4);
      out.model_at = {static_cast<uint32_t>(head_end + 4), static_cast<uint32_t>(end)};
    } else if (MayBeModel(lines)) {
      return out;
    }
    pos = next + delimiter.size();
    if (text.substr(pos, 2) == "--") {
      out.valid = FindDelimiter(text, delimiter, pos) == scan::kNone;
      return out;
    }
    if (text.substr(pos, 2) != "\r\n") {
      return out;
    }
    pos += 2;
  }
  return out;
}

bool HasUrlEncodedFields(std::string_view text, std::string_view headers) {
  if (!scan::Contains(absl::AsciiStrToLower(std::string(headers)), "x-www-form-urlencoded")) {
    return false;
  }
  bool in_name = false;
  for (const char c : text) {
    if (in_name && c == '=') {
      return true;
    }
    in_name = c == '&' || c == ';' || (in_name && c != ' ');
  }
  return false;
}

bool IsMislabelledForm(std::string_view text, std::string_view headers) {
  constexpr std::string_view kName = "content-type:";
  bool declared = false;
  while (text.starts_with("--") && !headers.empty()) {
    const std::string_view line = headers.substr(0, headers.find("\r\n"));
    headers.remove_prefix(std::min(line.size() + 2, headers.size()));
    if (http::StartsWithIgnoreCase(line, kName)) {
      const std::string_view type = line.substr(std::min(line.find_first_not_of(" \t", kName.size()), line.size()));
      if (!http::StartsWithIgnoreCase(type, "multipart/") ||
          NamesOtherBoundary(line, text.substr(2, text.find("\r\n") - 2))) {
        return true;
      }
      declared = true;
    }
  }
  return text.starts_with("--") && !declared;
}

MultipartScan ScanMultipart(std::string_view text, std::string_view headers) {
  return IsMislabelledForm(text, headers) ? MultipartScan() : ScanMultipart(text);
}

}  // namespace aurora::llm
