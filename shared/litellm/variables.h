// Variables: resolves "os.environ/NAME", and keeps credentials out of documents. Internal to this folder. Thread: pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "shared/litellm/source.h"

namespace aurora::litellm {

inline constexpr std::string_view kVariablePrefix = "os.environ/";

class Variables {
 public:
  // `defined`: the section environment_variables, which takes precedence over the environment.
  Variables(const Source& source, const Environment& environment, const Node& defined);

  // "" = not set.
  std::string Get(std::string_view name) const;
  bool IsSet(std::string_view name) const;
  // The text of a setting that is no secret. A variable that is not set gets a note and stays "os.environ/NAME".
  std::optional<std::string> Text(const Node& node) const;

  // The name of the variable with the secret that `text` is or refers to. A secret that the file writes out gets a new
  // variable whose name begins with `stem`, and a note at `node`.
  std::string SecretVariable(const std::string& text, const Node& node, const std::string& stem);

  const Environment& secrets() const { return secrets_; }

 private:
  std::string NewVariable(const std::string& stem, const std::string& secret) const;

  const Source& source_;
  const Environment& environment_;
  std::map<std::string, Node, std::less<>> defined_;
  Environment secrets_;
};

}  // namespace aurora::litellm
