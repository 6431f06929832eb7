// Requests that hide their model or their text from a careless reader (Focus::kDisguise). Only the first target's model
// has guardrails, and its provider reads every one of them as a request for that model. Thread: pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace aurora::connsim {

struct Disguise {
  std::string line;  // the method and the target
  std::string body;
  std::string_view type = "application/json";
};

std::vector<Disguise> Disguises();
// Whether a provider finds kPromptSecret in the body, in any of the spellings that disguises use.
bool SpellsSecret(std::string_view body);

}  // namespace aurora::connsim
