// The names that Converse gives to the types of documents. Source: DocumentFormat in botocore's bedrock-runtime.
// Thread: constant data.
#pragma once

#include <string_view>

namespace aurora::dialect {

// How a citation names a part of a document, in the order of Citation::Unit.
inline constexpr std::string_view kConverseLocations[] = {"documentChar", "documentPage", "documentChunk"};

struct DocumentFormat {
  std::string_view name;
  std::string_view media_type;
};
inline constexpr DocumentFormat kDocumentFormats[] = {
    {"pdf", "application/pdf"},
    {"txt", "text/plain"},
    {"md", "text/markdown"},
    {"csv", "text/csv"},
    {"html", "text/html"},
    {"doc", "application/msword"},
    {"docx", "application/vnd.openxmlformats-officedocument.wordprocessingml.document"},
    {"xls", "application/vnd.ms-excel"},
    {"xlsx", "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"}};

constexpr std::string_view MediaTypeOfFormat(std::string_view name) {
  for (const DocumentFormat& format : kDocumentFormats) {
    if (format.name == name) {
      return format.media_type;
    }
  }
  return "application/octet-stream";
}

// Bedrock itself refuses what it does not know.
constexpr std::string_view FormatOfMediaType(std::string_view type) {
  for (const DocumentFormat& format : kDocumentFormats) {
    if (format.media_type == type) {
      return format.name;
    }
  }
  return type.substr(type.rfind('/') + 1);
}

}  // namespace aurora::dialect
