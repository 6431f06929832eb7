// Survey: which models and MCP tools a caller can reach. It asks admission::Admit for each name, as a request does, and
// so has no rules of its own. Source: docs/reference/access-review.md. Thread: one at a time, and never an event loop.
// Always: all circuits count as closed, and all budgets as unspent.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/base/memory/arena.h"
#include "dataplane/guardrails/engine/source.h"
#include "dataplane/plan/access/names.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/routing/health/health.h"

namespace aurora::plan {

struct Grant {
  std::set<std::string> names;  // by which a client gets there
  std::vector<std::string> guardrails;
  std::vector<std::string> budgets;
};

struct Reach {
  std::string rejection;  // "": the caller is admitted
  std::string user_path;  // with the person

  // By provider and model, or by MCP server and tool.
  std::map<std::pair<std::string, std::string>, Grant> grants;
};

class Survey {
 public:
  // Empty members match all targets.
  struct Wanted {
    std::string provider;
    std::string model;  // "provider/model", a model, an alias, or a tool
  };

  Survey(std::shared_ptr<const model::Snapshot> snapshot, Wanted wanted, int64_t unix_us);

  // `person` is "" for the key's owner, or for a request that names no person. If only a provider is wanted, the result
  // has just the first grant there.
  Reach Of(const model::KeySecret& secret, const std::string& person);
  bool IsSharedByPeople(const model::AuthKey& key) const;
  // The people for whom this shared key may reach more than it does by itself, because a rule or a grant names them.
  std::set<std::string> PeopleWithOwnRules(const model::AuthKey& key) const;
  // Whether a budget for all models covers the key's requests.
  bool HasBudget(const model::AuthKey& key) const;

 private:
  bool IsWanted(std::string_view provider, std::string_view model, std::string_view upstream) const;
  bool MayLeadToWanted(const std::string& name);
  void TryName(const admission::Admission& admission, const std::string& name, Reach& reach);
  void TryRequest(const admission::Admission& admission, const std::string& name, int64_t input_tokens, Reach& reach);
  void AddTools(const model::AuthKey& key, Reach& reach) const;
  void FindBudgets(const model::AuthKey& key, const std::string& user_path);
  Grant& GrantAt(const model::AuthKey& key, std::string_view provider, std::string_view model, Reach& reach) const;

  const model::Catalog& catalog_;
  const Wanted wanted_;
  const bool wants_alias_;
  ModelNames names_;
  std::set<std::string> paths_with_rules_;
  std::vector<std::pair<const model::CountedLimit*, std::string>> budgets_;  // of the latest caller, each described
  memory::Arena arena_;
  health::Health health_{Rng(1)};
  guard::Source workflows_;
  admission::Environment environment_;
  model::UsageRecord record_;
};

}  // namespace aurora::plan
