#include "dataplane/filter/model_name.h"

#include <span>

#include "shared/http/encoder.h"

namespace aurora::steps {

std::optional<Edit> ModelNameEdit(const Attempt& attempt, memory::Arena& arena) {
  if (attempt.model_fits && attempt.model_there == attempt.model) {
    return std::nullopt;
  }
  const bool adds = attempt.model_at.end == 0;  // the path named the model, and the body does not
  const std::string_view delimiter = adds && attempt.form ? attempt.body.substr(0, attempt.body.find("\r\n")) : "";
  const size_t bound = 6 * attempt.model_there.size() + delimiter.size() + 64;
  char* text = arena.Allocate(bound);
  http::Buffer buffer(std::span<char>(text, bound));
  if (attempt.form) {
    buffer.Append(delimiter);
    buffer.Append(adds ? "\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\n" : "");
    buffer.Append(attempt.model_there);
    buffer.Append(adds ? "\r\n" : "");
  } else {
    buffer.Append(adds ? "\"model\":" : "");
    llm::AppendJsonString(buffer, attempt.model_there);
    buffer.Append(adds && !attempt.empty_object ? "," : "");
  }
  arena.ShrinkTo(text + buffer.size());
  if (!adds) {
    return Edit{attempt.model_at, buffer.view()};
  }
  const uint32_t front = attempt.form ? 0 : static_cast<uint32_t>(attempt.body.find('{') + 1);
  return Edit{{front, front}, buffer.view()};
}

Edit StreamUsageEdit(const Attempt& attempt) {
  return {attempt.usage_at, llm::UsageEditText(attempt.usage_edit, attempt.empty_object)};
}

}  // namespace aurora::steps
