// Explain: what would become of a request now, and by which rules. An Exchange serves the request up to the point where
// it would ask a provider. So the explanation follows the same code as a real request, through admission::Admit and
// the limits, and only reports what that has decided.
// Source: docs/reference/routing.md#explaining-a-request. Thread: one loop, between its callbacks. Time: Context::now.
// Always: nothing is sent. Circuit breakers, limits and the cache are afterwards as they were before.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/findings.h"
#include "dataplane/proxy/exchange/context.h"

namespace aurora::explain {

struct Asked {
  std::string key;  // id or name
  std::string path = "/v1/chat/completions";
  std::string body;
  std::string person = {};                // the name; "": the one that the body names, if the key allows that
  std::vector<std::string> headers = {};  // the names of further ones
};

// A model that the request's name can mean.
struct Target {
  std::string provider;
  std::string model;
  int place = 0;  // 1 = asked first; 0 = left out
  std::string reason;
  bool open = false;  // its circuit is open, as this loop sees it
};

// A limit or budget, before the request.
struct Limit {
  std::string scope;
  std::string_view unit;
  std::string_view window;
  int64_t max = 0;
  int64_t left = 0;
};

// The fields are those of aurora.v1.ExplainResponse.
struct Explanation {
  std::string result;
  int status = 0;
  std::string code;
  std::string auth_key_id;
  std::string auth_key_name;
  std::string user_path;
  std::string model;
  std::string alias;
  std::string alias_rule;
  std::string workflow;
  std::vector<std::string> guardrails;
  std::vector<Target> targets;
  std::vector<Limit> limits;
  std::string_view cost_source;
  int64_t input_tokens = 0;
  int64_t input_nano_usd = 0;
  std::string changed_body;
  model::Findings findings;
  std::vector<std::string> omitted_headers;
};

// The code of an explanation whose key does not exist.
inline constexpr std::string_view kNoKey = "no_such_key";

// By its id, or by its name if only one key has it. Null: there is none.
std::shared_ptr<const model::AuthKey> FindKey(const model::Snapshot& snapshot, std::string_view wanted);
// As in the API.
std::string_view UnitName(model::LimitUnit unit);

Explanation Explain(const exchange::Context& loop, const Asked& asked);

// An aurora.v1.ExplainResponse in JSON. `loops`: what each loop says of the same request. Loops know circuit breakers
// of their own; the first one's explanation counts, and names how many others see an open one.
std::string JsonOf(const std::vector<Explanation>& loops);

}  // namespace aurora::explain
