// PathSpellings: how the rows of the policy spell their user paths. Paths are case-sensitive, so a key on /Search
// escapes the budget of /search; this finds such pairs.
// Thread: pure. Memory: the paths of each row that has one. Errors: a value that does not parse has no paths.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace aurora::admin {

// "/a/b" gives "/a" and "/a/b".
std::vector<std::string> PathAndAncestors(std::string_view path);

class PathSpellings {
 public:
  // The kinds whose rows have user paths.
  static std::vector<std::string_view> Kinds();

  // `value`: the row's value in effect; absent = deleted.
  void Apply(std::string_view kind, std::string_view id, std::optional<std::string_view> value);

  // A sentence if `path`, or a path above it, differs from a known one only in case; otherwise "". One stray key must
  // not cause a warning for every other key, so keys with the most used spelling get none.
  std::string Conflict(std::string_view path, bool of_key) const;
  // A sentence if `path`, or a path above it, is one typing error from a path that is better known; otherwise "".
  std::string NearMiss(std::string_view path, bool of_key) const;
  bool IsTeam(const std::string& path) const;
  // Returns the teams further down whose last segment is that of this top-level path.
  std::vector<std::string> NestedTeamsNamed(const std::string& path) const;
  // Whether a limit, team or other rule, or a key, is at or below the path.
  bool HasRules(const std::string& path) const { return UsesOf(path).first > 0; }
  bool HasKeys(const std::string& path) const { return UsesOf(path).second > 0; }
  // Returns the known paths beside this one whose last segment differs only in case or by one typing error.
  std::vector<std::string> SimilarTo(const std::string& path) const;
  // A sentence if a limit on `path` would move a person from the default that has counted them; otherwise "".
  std::string MovesPerson(std::string_view path) const;

 private:
  using Uses = std::pair<int64_t, int64_t>;  // by rules, by keys; a rule outweighs any number of keys

  void Count(const std::vector<std::string>& paths, bool of_key, int64_t change);
  Uses UsesOf(const std::string& spelling) const;
  std::vector<std::string> MistypedAs(const std::string& lower) const;
  std::string MeantBy(const std::string& path, bool of_key) const;

  std::map<std::pair<std::string, std::string>, std::vector<std::string>> rows_;  // by kind and id
  std::map<std::string, std::map<std::string, Uses, std::less<>>> spellings_;     // by path in lower case
};

}  // namespace aurora::admin
