// Requests that hide their model or their text from a careless reader (Focus::kDisguise). The first target's model
// redacts, and the second one's replaces system prompts. Their providers read each as a request for that model. Thread:
// pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aurora::connsim {

inline constexpr std::string_view kSecretCard = "4526452644674467";  // it is also base64 of a text

struct Disguise {
  std::string line;  // the method and the target
  std::string body;
  std::string type = "application/json";
  std::string_view text = "[EMAIL]";  // of its response, if that succeeds
  bool in_session = false;            // of MCP
};

std::vector<Disguise> Disguises();
// The body with which the provider of this target responds. It spells kPromptSecret if the target checks responses.
std::string DisguisedResponse(size_t target, std::string_view path, bool long_list);
// The status and the body for a request that has been translated; none: it is another one.
std::optional<std::pair<int, std::string>> ResponseToTranslate(std::string_view request);
// Whether a provider finds kPromptSecret in the body, in any of the spellings that disguises use.
bool SpellsSecret(std::string_view body);

}  // namespace aurora::connsim
