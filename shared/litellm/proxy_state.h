// ProxyState: the responses of a running LiteLLM proxy, and its conversion to the form of a config.yaml.
// Source: the response models of LiteLLM 1.114. Thread: pure.
// Always: a value that the proxy has masked is never imported.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "shared/litellm/earlier.h"
#include "shared/litellm/import.h"

namespace aurora::litellm {

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct ProxyState {
  std::string url;
  nlohmann::json deployments = nlohmann::json::array();  // `data` of /model/info
  nlohmann::json models = nlohmann::json::array();       // `data` of /v1/models
  nlohmann::json credentials = nlohmann::json::array();  // of /credentials
  nlohmann::json router = nlohmann::json::object();      // /router/settings
  nlohmann::json teams = nlohmann::json::array();        // /team/list
  nlohmann::json keys = nlohmann::json::array();         // of all pages of /key/list
  std::vector<Note> notes = {};                          // about what could not be read
  nlohmann::json discounts = nlohmann::json::object();   // /config/cost_discount_config
  std::map<std::string, nlohmann::json> written = {};    // by id: /model/info?litellm_model_id=
  Earlier earlier = {};                                  // what the gateway has already
};

// Which parts the files of the same import have. The files win, because they name the variables of their secrets.
struct InFiles {
  bool models = false;
  bool router_settings = false;
};

// Returns an object with model_list, credential_list, router_settings, discounts, listed_models, teams and keys.
nlohmann::ordered_json ConfigOf(const ProxyState& proxy, InFiles in_files, std::vector<Note>& notes);

// Turns "keys[12].spend" into "keys[ALIAS].spend", because a user cannot look up a position in a response.
void NameEntries(const nlohmann::ordered_json& config, Note& note);

}  // namespace aurora::litellm
