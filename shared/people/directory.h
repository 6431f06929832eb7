// Directory: says which user paths are teams and which are people, and names API keys. Reports, lists and exported
// records all use it, so they agree. Source: docs/reference/teams-and-people.md#who-is-a-person. Thread: immutable once
// it is filled.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/policy.pb.h"
#include "shared/base/string_map.h"
#include "shared/people/owner.h"

namespace aurora::people {

class Directory {
 public:
  struct Key {
    std::string name;
    std::string user_path;
    Owner owner;
    std::string contact;   // the `owner` of a key that others use too
    std::string metadata;  // a JSON object, or ""
    bool names_people = false;
    bool serves_tokens = false;  // server.jwt maps to it
    bool enabled = false;
    bool revoked = false;
  };
  using Teams = std::map<std::string, v1::TeamSpec, std::less<>>;               // by path
  using Blocks = std::multimap<std::string, v1::PersonBlockSpec, std::less<>>;  // by person; also lifted ones

  void AddKey(std::string_view id, const v1::AuthKeyResolved& key, bool serves_tokens);
  void AddTeam(const v1::TeamSpec& team);
  void AddBlock(std::string_view id, const v1::PersonBlockSpec& block);

  // "": the path is that of a team or an application.
  std::string PersonAt(std::string_view path) const;
  // The nearest declared team at or above the path, or else its first segment. "": there is none.
  std::string_view TeamOf(std::string_view path) const;
  // The paths of teams and applications that end in this person's name.
  std::vector<std::string> NamesakesOf(std::string_view person) const;
  // "": the key no longer exists.
  std::string_view KeyName(std::string_view id) const;

  // False for a company that uses plain paths, in which any path may be a person's.
  bool declares_any() const { return !teams_.empty() || names_owners_; }
  const StringMap<Key>& keys() const { return keys_; }
  const Teams& teams() const { return teams_; }
  const Blocks& blocks() const { return blocks_; }

 private:
  void Occupy(std::string_view path);

  StringMap<Key> keys_;
  Teams teams_;
  Blocks blocks_;
  bool names_owners_ = false;
  StringSet owners_;
  StringSet owned_paths_;
  StringSet occupied_paths_;  // a key or a team is at or below each
  StringSet naming_paths_;    // a key on each names people
};

}  // namespace aurora::people
