// What the protocols share to write a list of models for a client. Thread: pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/facts.h"

namespace aurora::dialect {

struct ListedModel {
  std::string id;
  std::string_view display_name;  // "": it has none
  std::string_view owner;
  int64_t created_s = 0;
  const model::Facts* facts = nullptr;  // null: nothing is known

  std::string_view shown_name() const { return display_name.empty() ? std::string_view(id) : display_name; }
};

// Appends the members for the model's largest input and output, as far as they are known.
inline void AppendTokenLimits(const ListedModel& model, std::string_view input, std::string_view output,
                              std::string& out) {
  const auto append = [&out](std::string_view name, int64_t tokens) {
    if (tokens > 0) {
      out.append(",\"").append(name).append("\":").append(std::to_string(tokens));
    }
  };
  if (model.facts != nullptr) {
    append(input, model.facts->context_window);
    append(output, model.facts->output_max);
  }
}

}  // namespace aurora::dialect
