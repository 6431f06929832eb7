// Manifest: finds LiteLLM's configuration in what Kubernetes and Helm keep it in: a ConfigMap or Secret, a list of
// objects, a chart's values, or a release of Flux or Argo CD. It looks for the configuration's sections at any depth,
// also in texts, because charts differ in where they put it. Internal to this folder. Thread: pure.
// Bounds: a few embedded texts are parsed, and they share one yaml::Limits.
// Errors: InvalidArgument if the file has two different configurations, or only one that cannot be parsed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "shared/litellm/import.h"
#include "shared/yaml/limits.h"

namespace aurora::litellm {

// Where the values of a configuration are written, so that notes can name their lines.
struct Origin {
  std::string text = {};    // the file, or a text in it
  size_t document = 0;      // in `text`
  std::string prefix = {};  // the field of the configuration in that document; "": the whole
  int lines_before = 0;     // of the file, above `text`
  bool has_lines = true;    // Otherwise `text` is quoted or encoded, and everything is on line `lines_before`.
};

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Manifest {
  std::optional<nlohmann::ordered_json> config;
  std::string field;  // of the configuration, such as "data.config.yaml"
  Origin origin;
  std::map<std::string, std::string> files;  // which `include` may name, by their keys in a ConfigMap
  Environment environment;                   // the variables whose values are written out
};

// Whether it has a section that only LiteLLM's configuration has.
bool IsConfiguration(const nlohmann::ordered_json& value);

// `values` are the documents of `text`.
absl::StatusOr<Manifest> ReadManifest(const std::vector<nlohmann::ordered_json>& values, const std::string& text,
                                      const yaml::Limits& limits);

}  // namespace aurora::litellm
