// The edits that a relayed request needs for one provider: its name of the model, and the option that makes it report
// the usage of a stream. Thread: pure.
// Lifetime: the text of an edit lies in the arena or is a constant.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/filter/step.h"

namespace aurora::steps {

// The request as it is about to be sent to one provider.
struct Attempt {
  std::string_view body;
  std::string_view model;        // the name that the caller used
  std::string_view model_there;  // the name that this provider uses
  llm::ByteRange model_at;       // position in the body, with the quotes; empty: the body names no model
  llm::UsageEdit usage_edit = llm::UsageEdit::kNone;
  llm::ByteRange usage_at;
  bool empty_object = false;
  bool form = false;       // the body is multipart/form-data, so the name has no quotes
  bool model_fits = true;  // the body contains `model`; false: the path named it
};

// Empty: the body has the provider's name already.
std::optional<Edit> ModelNameEdit(const Attempt& attempt, memory::Arena& arena);
Edit StreamUsageEdit(const Attempt& attempt);

}  // namespace aurora::steps
