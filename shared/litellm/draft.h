// Draft: what the files of this folder have read so far. Internal to this folder. Thread: pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/litellm/import.h"

namespace aurora::litellm {

using Json = nlohmann::ordered_json;

// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Target {
  std::string model;  // PROVIDER/MODEL
  int64_t weight = 0;
  int64_t order = 0;
  Json defaults = Json::object();  // further members of the AliasTarget
};

// The deployments that share a model_name.
struct Group {
  std::string name;
  std::string field;  // of the first one
  std::vector<Target> targets;
  std::map<std::string, std::vector<std::string>> class_fallbacks = {};  // models, by the field of the AliasSpec
};

// One connection: deployments with the same address and key share it.
// NOLINTNEXTLINE(bugprone-exception-escape): moving a value of the JSON library throws nothing
struct Connection {
  std::string name;
  Json spec;
  std::set<std::string> models;
  bool any_model = false;
};

struct Draft {
  explicit Draft(const Environment& given) : environment(given) {}

  void Say(std::string field, std::string text) { out.notes.push_back({std::move(field), std::move(text)}); }
  void Add(std::string kind, std::string name, Json spec) {
    more.push_back({std::move(kind), std::move(name), std::move(spec)});
  }

  Group* FindGroup(const std::string& name) {
    const auto found = group_at.find(name);
    return found == group_at.end() ? nullptr : &groups[found->second];
  }
  Group& AddGroup(Group group) {
    group_at.emplace(group.name, groups.size());
    return groups.emplace_back(std::move(group));
  }

  const Environment& environment;
  Imported out;
  std::vector<Connection> connections;
  std::map<std::string, size_t> connection_at;  // by address and key
  std::map<std::string, int> connections_of;    // how many there are of a type
  std::vector<Group> groups;
  std::map<std::string, size_t> group_at;
  std::vector<policyfile::Document> more;  // everything but providers and aliases
  std::string strategy;
  std::set<std::string> teams;      // user paths that a note has named
  std::set<std::string> variables;  // that the file refers to
};

// The member, or null.
const Json& Get(const Json& object, std::string_view name);
// The text of a setting that is no secret; "os.environ/NAME" is looked up.
std::string TextOf(const Json& value, const std::string& field, Draft& draft);
// Letters, digits and . _ - only, so that it can be an id.
std::string Slug(std::string_view text);
// The period of a budget for "30d" and the like; "" = there is none of this length.
std::string_view PeriodOf(const std::string& duration);
// Whole milliseconds of a number of seconds.
int64_t Millis(const Json& seconds);
// In Aurora's documents -1 means none, and 0 means the default.
int64_t Retries(const Json& count);

// Fills Draft::variables.
void FindVariables(const Json& value, Draft& draft);
void ReadModelList(const Json& list, Draft& draft);
// `answer`: of /key/list.
void ReadKeys(const Json& answer, Draft& draft);
// router_settings, litellm_settings and general_settings. `section`: the name, for notes.
void ReadSettings(const Json& settings, const std::string& section, Draft& draft);

}  // namespace aurora::litellm
