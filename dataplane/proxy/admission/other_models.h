// The models that a JSON request names besides its top-level `model`: OpenRouter's `models`, fallbacks, the models of
// tools, and those of the requests in a batch. Thread: pure. Bounds: linear in the body.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace aurora::admission {

struct OtherModels {
  std::set<std::string> names;
  bool readable = true;  // false: the body cannot be parsed, or a stored file names the models
};

// A quick search that spares most requests the parser. False: FindOtherModels would find nothing.
// `has_model`: the body has a top-level `model`.
bool MayNameOtherModels(std::string_view body, bool has_model);
OtherModels FindOtherModels(std::string_view body);

}  // namespace aurora::admission
