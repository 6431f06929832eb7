#include "dataplane/http/payload/multipart.h"

#include <algorithm>
#include <string>

#include "absl/strings/ascii.h"
#include "dataplane/base/scan/scan.h"
#include "dataplane/http/payload/form_parts.h"
#include "shared/http/message.h"

namespace aurora::llm {
namespace {

constexpr size_t kPartHeadersMax = 8192;

// Whether a lenient parser may take the part for the field `model`, as in `Name = "model"`.
bool MayBeModel(std::string_view lines) {
  std::string plain = absl::AsciiStrToLower(std::string(lines));
  const bool folded = scan::Contains(plain, "\n ") || scan::Contains(plain, "\n\t");
  std::erase_if(plain, [](char c) { return c == ' ' || c == '\t' || c == '"' || c == '\'' || c == '\\'; });
  std::ranges::replace_if(
      plain, [](char c) { return c == '\r' || c == '\n'; }, ';');
  return scan::Contains(plain += ';', folded ? "model" : ";name=model;") || scan::Contains(plain, ";name*");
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
  size_t parts = 0;
  bool clear = true;
  const FormEnd end = ForEachFormPart(text, [&](const FormPart& part) {
    clear = clear && ++parts <= kPartsMax && part.headers.size() <= kPartHeadersMax;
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
  out.valid = clear && end != FormEnd::kMalformed;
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
