// The names under which vendors, clouds and gateways sell one model (docs/reference/keys.md#model-names).
// Thread: stateless. Bounds: linear in the names; nothing is allocated.
// Always: another variant, size or version of a model is another model.
#pragma once

#include <string_view>

namespace aurora::provider {

// A name such as "arn:aws:bedrock:…/us.anthropic.claude-opus-4-5-20251101-v1:0" in its parts, which are views of it.
struct ModelName {
  std::string_view whole;
  std::string_view without_path;    // "us.anthropic.claude-opus-4-5-20251101-v1:0"; of a tuned model, its base
  std::string_view without_area;    // "anthropic.claude-opus-4-5-20251101-v1:0"
  std::string_view without_vendor;  // "claude-opus-4-5-20251101-v1:0"
  std::string_view base;            // "claude-opus-4-5"
  std::string_view snapshot;        // "20251101", or "latest"
  std::string_view revision;        // "1"
  bool tuned = false;
};

ModelName SplitModelName(std::string_view name);

// Returns true if `pattern` names `model` in any spelling. It is a name, or the start of one with a trailing '*'. A
// pattern without a date covers all dates, and a base model those that are tuned from it, but not the other way round.
bool CoversModel(std::string_view pattern, const ModelName& model);

}  // namespace aurora::provider
