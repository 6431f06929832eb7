// /model/info replaces a deployment such as openai/* by a row for each model in LiteLLM's price list. These rows keep
// the deployment's id, and have the same text as model_name and as model. This restores the deployment.
// Source: expand_wildcard_deployments_for_model_info in LiteLLM 1.108. Thread: pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "shared/litellm/proxy_state.h"

namespace aurora::litellm {

// The ids of the rows that may be expansions. /model/info?litellm_model_id= returns each as it was written.
std::set<std::string> IdsOfExpansions(const nlohmann::json& deployments);

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Unexpanded {
  nlohmann::json deployments = nlohmann::json::array();
  std::set<std::string> names = {};  // of the rows that were replaced
};
Unexpanded WithoutExpansions(const ProxyState& proxy, std::vector<Note>& notes);

}  // namespace aurora::litellm
