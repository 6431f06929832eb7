// The pure rules behind the reports of teams and people.
#include <string>

#include "controlplane/admin/handlers/budgets/forecast.h"
#include "controlplane/admin/handlers/policy/typing_error.h"
#include "shared/people/directory.h"
#include "tests/support/test.h"

namespace aurora::admin {
namespace {

TEST_CASE("people are owners, addresses and those whom a request named, but not bots or teams") {
  people::Directory directory;
  const auto add_key = [&directory](const std::string& path, const std::string& owner, bool serves_tokens) {
    v1::AuthKeyResolved key;
    key.mutable_spec()->set_user_path(path);
    key.mutable_spec()->set_owner(owner);
    directory.AddKey(path + owner, key, serves_tokens);
  };
  add_key("/eng", "", true);
  add_key("/eng/ci", "", false);
  add_key("/eng/ml", "Ann", false);
  add_key("/bots/ann", "", false);
  v1::TeamSpec team;
  team.set_path("/eng/ml");
  directory.AddTeam(team);

  const struct {
    const char *path, *team, *person;
  } cases[] = {{"", "", ""},
               {"/eng", "/eng", ""},
               {"/eng/bob", "/eng", "bob"},
               {"/eng/ci", "/eng", ""},
               {"/eng/ml", "/eng/ml", ""},
               {"/eng/ml/ann", "/eng/ml", "ann"},
               {"/bots/ann", "/bots", ""},
               {"/Eve@example.com", "", "eve@example.com"}};
  for (const auto& each : cases) {
    CAPTURE(each.path);
    CHECK(directory.TeamOf(each.path) == each.team);
    CHECK(directory.PersonAt(each.path) == each.person);
  }
}

TEST_CASE("a typing error is no member of a series") {
  for (const char* typed : {"slaes", "sale", "saless", "salws"}) {
    CHECK(IsTypingError(typed, "sales"));
  }
  CHECK_FALSE(IsTypingError("sales", "sales"));
  CHECK_FALSE(IsTypingError("sales2", "sales"));
  CHECK_FALSE(IsTypingError("team-a", "team-b"));
  CHECK_FALSE(IsTypingError("teama", "teamb"));
  CHECK_FALSE(IsTypingError("prod-eu", "prod-es"));
  CHECK(IsTypingError("salez", "sales"));
  CHECK_FALSE(IsTypingError("hr", "pr"));
}

TEST_CASE("a forecast continues the rate so far, but not that of the first minutes") {
  constexpr int64_t kNovember = 1793491200;
  constexpr int64_t kDaySeconds = 86400;
  const auto forecast = [](int64_t elapsed_s, int64_t spent) {
    v1::LimitState limit;
    limit.set_unit("micro_usd");
    limit.set_window("month");
    limit.set_max(1000);
    limit.set_left(1000 - spent);
    SetForecast(kNovember + elapsed_s, limit);
    return limit;
  };
  CHECK(forecast(2 * kDaySeconds, 400).forecast() == 6000);
  CHECK(forecast(2 * kDaySeconds, 400).exhausted_at().seconds() == kNovember + 5 * kDaySeconds);
  CHECK(forecast(0, 10).forecast() == 310);
  CHECK_FALSE(forecast(0, 10).has_exhausted_at());
}

}  // namespace
}  // namespace aurora::admin
