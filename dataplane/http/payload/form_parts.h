// ForEachFormPart: the reader of multipart/form-data that routing and guardrails share, so that both see the same
// parts. Source: RFC 7578. Thread: pure. Bounds: linear in the body. Lifetime: a part consists of views of the body.
// Always: it reads a strict grammar, and reports what lies outside of it, because the parsers of providers differ
// there.
#pragma once

#include <cstdint>
#include <string_view>

#include "absl/functional/function_ref.h"

namespace aurora::llm {

struct FormPart {
  std::string_view headers;
  std::string_view content;
  std::string_view name;
  std::string_view type;  // of Content-Type
  // The values of `filename` and `filename*` as they are written, without quotes and without "utf-8''".
  std::string_view file_name;
  std::string_view encoded_file_name;
  bool file = false;       // it has a file name that is not empty
  bool ambiguous = false;  // another parser may find another name or other content
};

enum class FormEnd : uint8_t {
  kMalformed,  // the body is no form, or parsers find other parts in it
  kEpilogue,   // text follows the last part
  kClean,
};

// The boundary is that of the body's first line. `take` also gets the first parts of a form that proves malformed.
FormEnd ForEachFormPart(std::string_view body, absl::FunctionRef<void(const FormPart&)> take);

}  // namespace aurora::llm
