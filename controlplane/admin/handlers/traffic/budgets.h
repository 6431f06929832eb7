// Budgets: the budgets that the lists of keys and teams show. Internal to controlplane/admin/handlers.
// Thread: the worker's, because it blocks on the data plane. Errors: without the data plane it knows no budget, and the
// rest of a list is still true. Always: a team gets no budget of a path outside its own.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// "/" for "/".
std::string_view ParentOf(std::string_view path);

class Budgets {
 public:
  using ByName = std::map<std::string, v1::LimitState, std::less<>>;  // the most used one of each

  // Reads the budgets that are stored. With `only_key`, it leaves out those of the other keys.
  Budgets(Caller caller, const config::Config& config, int64_t now_s, std::string_view only_key = "");

  // Adds the instances of defaults ("/team/*") that these paths and those above them have. No node has a list of them.
  void ReadInstances(std::span<const std::string_view> paths);
  // Lists a budget under the lower-case spelling of its path instead, if that is a person.
  void Respell(const std::function<bool(const std::string& path, const std::string& lower)>& is_person);

  const ByName& by_path() const { return by_path_; }
  // Null: there is none.
  const v1::LimitState* OfPath(std::string_view path) const;
  // Those of all periods, and model budgets too.
  std::vector<const v1::LimitState*> AllOfPath(std::string_view path) const;
  // Whether a budget for all models that a path shares with others rejects requests.
  bool IsRejectedAbove(std::string_view path) const;
  // The most used one of those that cover the requests of a key on a path.
  const v1::LimitState* OfKey(std::string_view id, std::string_view path) const;

 private:
  bool MaySee(std::string_view path) const;
  void Add(absl::StatusOr<v1::ListLimitsResponse> limits);

  const Caller caller_;
  const config::Config& config_;
  const int64_t now_s_;
  std::multimap<std::string, v1::LimitState, std::less<>> all_of_paths_;
  ByName by_path_;
  ByName by_key_;
  std::set<std::string, std::less<>> defaults_;  // their paths
};

}  // namespace aurora::admin
