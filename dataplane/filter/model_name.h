// The edit that gives a relayed request the provider's name of its model. Thread: pure.
#pragma once

#include <string_view>

#include "dataplane/filter/step.h"

namespace aurora::steps {

// `at`: where the body names a model, with the quotes; empty: only the path does. `form`: the body is
// multipart/form-data. The text of the edit lies in the arena.
Edit ModelNameEdit(std::string_view body, llm::ByteRange at, bool form, std::string_view name, memory::Arena& arena);

}  // namespace aurora::steps
