#include "dataplane/http/payload/multipart.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/form_parts.h"
#include "shared/http/encoder.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

constexpr size_t kPartHeadersMax = 8192;

// Whether a lenient parser may take the part for the field `model`, as in `Name = "model"`.
bool MayBeModel(std::string_view lines) {
  std::string plain = absl::AsciiStrToLower(std::string(lines));
  const bool folded = scan::Contains(plain, "\n ") || scan::Contains(plain, "\n\t");
  std::erase_if(plain, [](char c) { return c == ' ' || c == '\t' || c == '"' || c == '\'' || c == '\\'; });
  std::ranges::replace_if(plain, [](char c) { return c == '\r' || c == '\n'; }, ';');
  return scan::Contains(plain += ';', folded ? "model" : ";name=model;") || scan::Contains(plain, ";name*");
}

// Requires: `word` is in lower case and short.
size_t CountIgnoringCase(std::string_view text, std::string_view word) {
  std::array<char, 4096> block{};  // of a fixed size, so that the compiler vectorizes its loop
  size_t count = 0;
  for (size_t begin = 0; begin < text.size(); begin += block.size() - word.size() + 1) {
    const std::string_view lower(block.data(), text.copy(block.data(), block.size(), begin));
    for (char& c : block) {
      c = static_cast<char>(c | (static_cast<uint8_t>(c - 'A') < 26 ? 0x20 : 0));
    }
    for (size_t at = scan::Find(lower, word); at != scan::kNone; at = scan::Find(lower, word, at + 1)) {
      ++count;
    }
  }
  return count;
}

// Whether a parser that splits the form in other places could find more fields.
bool HasInnerFields(std::string_view form) {
  constexpr std::string_view kWord = "content-disposition";
  size_t named = 0;
  ForEachFormPart(form, [&named](const FormPart& part) { named += part.name.empty() ? 0U : 1U; });
  return CountIgnoringCase(form, kWord) > named;
}

// Parsers strip or decode other characters.
bool IsPlainBoundary(std::string_view boundary) {
  return !boundary.empty() && !boundary.starts_with('\'') && !boundary.starts_with(' ') && !boundary.ends_with(' ') &&
         boundary.find_first_of("\"\\<>%") == std::string_view::npos &&
         std::ranges::all_of(boundary, [](char c) { return absl::ascii_isprint(static_cast<uint8_t>(c)); });
}

bool NamesOtherBoundary(std::string_view line, std::string_view boundary) {
  // Some parsers search the whole line for the word.
  if (!IsPlainBoundary(boundary) ||
      CountIgnoringCase(line, "boundary=") > 1 + CountIgnoringCase(boundary, "boundary=")) {
    return true;
  }
  const std::string_view whole = line;
  bool named = false;
  constexpr std::string_view kName = "boundary";
  for (size_t at = line.find(';'); at != std::string_view::npos; at = line.find(';')) {
    line.remove_prefix(std::min(line.find_first_not_of("; \t", at), line.size()));
    if (http::StartsWithIgnoreCase(line, kName)) {
      std::string_view value = line.substr(0, line.find(';')).substr(kName.size());
      value = value.substr(0, value.find_last_not_of(' ') + 1);
      if (value != "=" + std::string(boundary) && value != "=\"" + std::string(boundary) + '"') {
        return true;
      }
      named = true;
    }
  }
  return !named && CountIgnoringCase(whole, kName) > 0;
}

}  // namespace

MultipartScan ScanMultipart(std::string_view text) {
  MultipartScan out;
  size_t parts = 0;
  bool clear = true;
  bool ambiguous = false;
  const FormEnd end = ForEachFormPart(text, [&](const FormPart& part) {
    clear = clear && ++parts <= kPartsMax && part.headers.size() <= kPartHeadersMax;
    ambiguous |= part.ambiguous;
    out.user = part.name == "user" ? part.content : out.user;
    if (part.name != "model") {
      clear = clear && !MayBeModel(part.headers);
      return;
    }
    clear = clear && !part.ambiguous && out.model_at.end == 0;
    const auto begin = static_cast<uint32_t>(part.content.data() - text.data());
    out.model = part.content;
    out.model_at = {begin, begin + static_cast<uint32_t>(part.content.size())};
  });
  out.valid = clear && end != FormEnd::kMalformed && !(ambiguous && HasInnerFields(text));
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
  if (!text.starts_with("--")) {
    return false;
  }
  const std::string_view boundary = text.substr(2, std::min(text.find("\r\n") - 2, kPartHeadersMax));
  bool declared = false;
  while (!headers.empty()) {
    const std::string_view line = headers.substr(0, headers.find("\r\n"));
    headers.remove_prefix(std::min(line.size() + 2, headers.size()));
    if (http::StartsWithIgnoreCase(line, kName)) {
      const std::string_view type = line.substr(std::min(line.find_first_not_of(" \t", kName.size()), line.size()));
      if (!http::StartsWithIgnoreCase(type, "multipart/") || NamesOtherBoundary(line, boundary)) {
        return true;
      }
      declared = true;
    }
  }
  return !declared || (!http::IsToken(boundary) && HasInnerFields(text));  // some parsers read only its first token
}

MultipartScan ScanMultipart(std::string_view text, std::string_view headers) {
  return IsMislabelledForm(text, headers) ? MultipartScan() : ScanMultipart(text);
}

}  // namespace aurora::llm
