// Correction: a change of one parameter that a provider has rejected. Thread: a value.
#pragma once

#include <cstdint>
#include <string>

namespace aurora::dialect {

struct Correction {
  enum class Kind : uint8_t {
    kReplace,     // `result` is the new JSON value; "": the member is removed
    kRename,      // `result` is the other name of the token limit
    kThinking,    // `result` is the type of Claude's thinking that the model takes
    kBeta,        // `rejected` is a value of the header anthropic-beta
    kSystemRole,  // system messages become the user's
    kNamespaces,  // the request goes to Chat Completions, with plain functions
    kNulls,       // optional members that are null are omitted
    kRoom,        // `result` is the token limit that fits beside the prompt of this one request
  };

  Kind kind = Kind::kReplace;
  std::string path = {};      // in the body that the provider gets: "reasoning.effort"
  std::string rejected = {};  // the value, with the settings on which its validity may depend
  std::string result = {};

  bool operator==(const Correction&) const = default;
};

}  // namespace aurora::dialect
