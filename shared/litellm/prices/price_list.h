// Reads LiteLLM's public price list, model_prices_and_context_window.json, as lists of the model catalog.
// Source: docs/reference/pricing.md. Thread: pure. Always: a member of an unexpected type counts as missing.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"

namespace aurora::litellm {

using Models = std::map<std::string, nlohmann::ordered_json>;  // CatalogModels without default values, by id
using Catalog = std::map<std::string, Models>;                 // by service

struct PriceList {
  Catalog catalog;
  std::set<std::string> decisions;  // "FIELD: applied", or why it is not
  std::set<std::string> unknown_fields;
  std::set<std::string> implausible;  // a sentence for each price that is left out as an error of the list
};

// Errors: NotFound: the text is something else. InvalidArgument: it is a damaged list.
absl::StatusOr<PriceList> ReadPriceList(std::string_view text);

}  // namespace aurora::litellm
