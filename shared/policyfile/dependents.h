// Dependents: the entities that name a provider, model, alias or guardrail, and so are affected when it is deleted.
// Thread: pure. Errors: none; a field that is missing or has another type names nothing.
// A model name without a provider depends on the only provider that lists or registers it. Discovered models are not
// considered.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <nlohmann/json_fwd.hpp>

namespace aurora::v1 {
class AuthKey;
}  // namespace aurora::v1

namespace aurora::policyfile {

struct Dependent {
  std::string kind;
  std::string name;   // as people know it: a key's name, a workflow's scope
  std::string field;  // the first one that names the entity
};

class Dependents {
 public:
  Dependents(std::string kind, std::string name) : kind_(std::move(kind)), name_(std::move(name)) {}

  // The kinds whose entities Add needs, in this order. Empty: nothing can depend on the entity.
  std::vector<std::string_view> KindsToRead() const;
  // `entity`: as the admin API shows it.
  void Add(std::string_view kind, const nlohmann::ordered_json& entity);
  // False if Add would ignore the key, so that it need not become JSON. The earlier kinds must have been added.
  bool MayInclude(const v1::AuthKey& key) const;

  // Empty also if the entity itself was not among those added.
  std::vector<Dependent> List() const { return exists_ ? found_ : std::vector<Dependent>(); }
  // "Provider a is used by Alias b (targets), …"; "" = by nothing.
  std::string Warning() const;

 private:
  bool IsModelOfEntity(const std::string& text) const;

  std::string kind_;
  std::string name_;
  bool exists_ = false;
  std::map<std::string, std::set<std::string>> providers_of_;  // by model
  std::vector<Dependent> found_;
};

}  // namespace aurora::policyfile
