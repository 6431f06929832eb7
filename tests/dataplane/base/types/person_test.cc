#include "dataplane/base/types/person.h"

#include <set>
#include <string>
#include <vector>

#include "dataplane/base/types/covering_limits.h"
#include "shared/base/rng.h"
#include "shared/base/utf8.h"
#include "tests/support/test.h"

namespace aurora::model {
namespace {

std::string PathOfPerson(std::string_view name, std::string_view key_path = "/team") {
  return PersonPath(key_path, PersonSegment(name));
}

// Limits are told apart by their maximum.
struct Policy {
  void Set(const std::string& path, int64_t max, LimitUnit unit, LimitWindow window) {
    shared.by_path[path].push_back({.max = max, .unit = unit, .window = window, .path = nullptr});
  }
  std::string Covering(std::string_view path, bool final = true) {
    shared.defaults.clear();
    for (const auto& [name, limits] : shared.by_path) {
      if (name.ends_with(kEachChild)) {
        shared.defaults.emplace(ParentPath(name), &limits);
      }
    }
    std::string out;
    ForEachCovering(shared, path, final, [&out](const CountedLimit& limit, std::string_view child) {
      out.append(std::to_string(limit.max)).append(child).append(" ");
    });
    return out;
  }

  SharedLimits shared;
};

TEST_CASE("the limits of the root cover a key without a path") {
  Policy policy;
  policy.Set("/", 1, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/*", 2, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/team", 3, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  CHECK(policy.Covering("") == "2 1 ");
}

TEST_CASE("names that differ only in case or surrounding spaces are one person") {
  CHECK(PathOfPerson(" Ann@Example.COM\t") == "/team/ann@example.com");
  CHECK(PathOfPerson("ÉLODIE ŁĄCKA") == "/team/élodie łącka");
  CHECK(PathOfPerson("ИВАН") == "/team/иван");
  CHECK(PathOfPerson("ΟΔΥΣΣΕΥΣ") == PathOfPerson("οδυσσευς"));
  CHECK(PathOfPerson("NGUYỄN 研究 😀") == "/team/nguyễn 研究 😀");
  CHECK(PathOfPerson(std::string(5000, 'A')) == PathOfPerson(std::string(5000, 'a')));
  CHECK(PathOfPerson("ann", "/") == "/ann");
  CHECK(PathOfPerson("  ").empty());
}

TEST_CASE("any two other names get different paths directly below the key's, which fit a usage row") {
  const std::vector<std::string> pieces = {
      "a", "/", ".", "%", "2f", "~", "*", "\xff", "é", "\x01", std::string(31, 'x')};
  for (const std::string& key_path : {std::string("/team"), "/" + std::string(109, 't')}) {
    Rng rng(1);
    std::set<std::string> names;
    std::set<std::string> paths;
    for (int i = 0; i < 5000; ++i) {
      std::string name;
      for (uint64_t count = 1 + rng.Below(7); count > 0; --count) {
        name += pieces[rng.Below(pieces.size())];
      }
      const std::string path = PathOfPerson(name, key_path);
      CAPTURE(path);
      REQUIRE((ParentPath(path) == key_path && path.size() <= 128 && Utf8PrefixSize(path) == path.size()));
      REQUIRE((!path.ends_with("/.") && !path.ends_with("/..") && !path.ends_with(kEachChild)));
      const std::string segment = path.substr(key_path.size() + 1);
      for (const std::string& one : {name, segment}) {  // a name that copies another's path
        names.insert(one);
        paths.insert(PathOfPerson(one, key_path));
      }
    }
    CHECK(paths.size() == names.size());
  }
  CHECK(PathOfPerson(std::string(30, 'a'), "/" + std::string(110, 't')).empty());
}

TEST_CASE("a limit in another spelling covers a person, whose other defaults keep their totals") {
  Policy policy;
  policy.Set("/team/*", 1, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/team/*", 2, LimitUnit::kMicroUsd, LimitWindow::kDay);
  policy.Set("/team/Ann", 3, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.shared.spellings.emplace("/team/ann", "/team/Ann");
  CHECK(policy.Covering("/team/ann") == "3 2/team/ann ");
  CHECK(policy.Covering("/team/ann/app") == "1/team/ann 2/team/ann ");
  policy.Set("/team/ann", 4, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  CHECK(policy.Covering("/team/ann") == "4 2/team/ann ");
}

TEST_CASE("each direct child has an instance of a default, and the path itself shares the default") {
  Policy policy;
  policy.Set("/team", 1, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/team/*", 2, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  CHECK(policy.Covering("/team/ann") == "2/team/ann 1 ");
  CHECK(policy.Covering("/team/app/ann") == "2/team/app 1 ");
  CHECK(policy.Covering("/team") == "2 1 ");
  CHECK(policy.Covering("/team", false) == "1 ");
  CHECK(policy.Covering("/teams/ann").empty());
  policy.Set("/*", 3, LimitUnit::kRequests, LimitWindow::kDay);
  CHECK(policy.Covering("/team/ann") == "2/team/ann 1 3/team ");
  CHECK(policy.Covering("") == "3 ");
}

TEST_CASE("a child's budget replaces the default of its period, and its rate limit the whole default one") {
  Policy policy;
  policy.Set("/team/*", 1, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/team/*", 2, LimitUnit::kMicroUsd, LimitWindow::kDay);
  policy.Set("/team/*", 3, LimitUnit::kRequests, LimitWindow::kMinute);
  policy.Set("/team/ann", 4, LimitUnit::kMicroUsd, LimitWindow::kMonth);
  policy.Set("/team/bob", 5, LimitUnit::kTokens, LimitWindow::kDay);
  CHECK(policy.Covering("/team/ann") == "4 2/team/ann 3/team/ann ");
  CHECK(policy.Covering("/team/bob") == "5 1/team/bob 2/team/bob ");
}

}  // namespace
}  // namespace aurora::model
