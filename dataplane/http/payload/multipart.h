// ScanMultipart: finds the fields `model` and `user` in a multipart/form-data body, as SDKs send audio and images.
// Source: RFC 7578. Thread: pure. Units: byte offsets into the text. Bounds: reads up to kPartsMax parts.
// Errors: a body that is no multipart, or in which `model` stands twice, is not `valid`.
#pragma once

#include <string_view>

#include "dataplane/http/payload/json_scan.h"

namespace aurora::llm {

inline constexpr size_t kPartsMax = 256;

struct MultipartScan {
  bool valid = false;
  std::string_view model;  // "" when there is none
  ByteRange model_at;
  std::string_view user;
};

MultipartScan ScanMultipart(std::string_view text);

// Whether the text begins like a form, but the request's header lines name another type or boundary, by which a
// provider would find other fields.
bool IsMislabelledForm(std::string_view text, std::string_view headers);
// Whether the header lines declare a URL-encoded form, and the text would have several fields as one.
bool HasUrlEncodedFields(std::string_view text, std::string_view headers);
// A mislabelled form is not valid either.
MultipartScan ScanMultipart(std::string_view text, std::string_view headers);

}  // namespace aurora::llm
