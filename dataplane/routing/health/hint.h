// Hint: another loop or another node says that a target began or ceased to fail. Thread: a value.
#pragma once

#include <string>

namespace aurora::health {

struct Hint {
  std::string provider;
  std::string model;  // "" = the connections to the provider
  bool failing = false;

  bool operator==(const Hint&) const = default;
};

}  // namespace aurora::health
