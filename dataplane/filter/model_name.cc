#include "dataplane/filter/model_name.h"

#include <span>

#include "shared/http/encoder.h"

namespace aurora::steps {

ModelName& ModelName::Instance() {
  static ModelName step;  // NOLINT: it has no state
  return step;
}

void ModelName::OnAttempt(const Attempt& attempt, Edits& edits, Work& work) {
  if (attempt.model_fits && attempt.model_there == attempt.model) {
    return;
  }
  if (attempt.model_at.end == 0) {
    AddName(attempt, edits, work);
    return;
  }
  if (attempt.form) {
    edits.Replace(attempt.model_at, attempt.model_there);
    return;
  }
  const size_t bound = 6 * attempt.model_there.size() + 2;
  char* text = work.arena.Allocate(bound);
  http::Buffer buffer(std::span<char>(text, bound));
  llm::AppendJsonString(buffer, attempt.model_there);
  work.arena.ShrinkTo(text + buffer.size());
  edits.Replace(attempt.model_at, buffer.view());
}

// The path named the model, and the body does not.
void ModelName::AddName(const Attempt& attempt, Edits& edits, Work& work) {
  const std::string_view delimiter = attempt.form ? attempt.body.substr(0, attempt.body.find("\r\n")) : "";
  const size_t bound = 6 * attempt.model_there.size() + delimiter.size() + 64;
  char* text = work.arena.Allocate(bound);
  http::Buffer buffer(std::span<char>(text, bound));
  if (attempt.form) {
    buffer.Append(delimiter);
    buffer.Append("\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\n");
    buffer.Append(attempt.model_there);
    buffer.Append("\r\n");
  } else {
    buffer.Append("\"model\":");
    llm::AppendJsonString(buffer, attempt.model_there);
    buffer.Append(attempt.empty_object ? "" : ",");
  }
  work.arena.ShrinkTo(text + buffer.size());
  const uint32_t at = attempt.form ? 0 : static_cast<uint32_t>(attempt.body.find('{') + 1);
  edits.Replace({at, at}, buffer.view());
}

}  // namespace aurora::steps
