#include "controlplane/admin/causes/cost_change.h"

#include <cmath>
#include <cstdint>
#include <map>
#include <random>
#include <string>
#include <vector>

#include "controlplane/admin/causes/spikes.h"
#include "tests/support/test.h"

namespace aurora::causes {
namespace {

constexpr int64_t kDollar = 1'000'000'000;

// What one person does with one model in a day.
struct Habit {
  std::string path;
  std::string model;
  double requests = 100;
  double prompt = 50'000;
  double response = 500;
  double hit_rate = 0.9;
  double usd_per_million = 3;
};

sums::Groups DayOf(const std::vector<Habit>& habits) {
  sums::Groups groups;
  for (const Habit& habit : habits) {
    const double requests = std::round(habit.requests);
    const double input = requests * habit.prompt;
    const double read = input * habit.hit_rate;
    const double output = requests * habit.response;
    sums::Sums sums;
    sums.numbers[sums::kRequests] = std::llround(requests);
    sums.numbers[sums::kInputTokens] = std::llround(input);
    sums.numbers[sums::kCachedInputTokens] = std::llround(read);
    sums.numbers[sums::kCacheCreationInputTokens] = std::llround(input - read);
    sums.numbers[sums::kOutputTokens] = std::llround(output);
    sums.numbers[sums::kCostNanoUsd] =
        std::llround(1000 * habit.usd_per_million * (0.1 * read + 1.25 * (input - read) + 5 * output));
    groups[{habit.path, "vendor", habit.model}].Add(sums);
  }
  return groups;
}

std::vector<v1::CostCause> Explain(const std::vector<Habit>& earlier, const std::vector<Habit>& later) {
  const v1::ModelRates none;
  const sums::Groups before = DayOf(earlier);
  const sums::Groups after = DayOf(later);
  const std::vector<v1::CostCause> causes = ExplainChange(before, after, RateTable(none));

  int64_t rest = 0;
  for (const auto& [values, sums] : after) {
    rest += sums[sums::kCostNanoUsd];
  }
  for (const auto& [values, sums] : before) {
    rest -= sums[sums::kCostNanoUsd];
  }
  for (const v1::CostCause& cause : causes) {
    rest -= cause.nano_usd();
  }
  CHECK(rest == 0);
  CHECK(causes.size() <= kCausesMax + 1);
  return causes;
}

std::string Lines(const std::vector<v1::CostCause>& causes) {
  std::string lines;
  for (const v1::CostCause& cause : causes) {
    lines += cause.cause() + " " + cause.user_path() + ": " + cause.text() + "\n";
  }
  return lines;
}

TEST_CASE("a single change is the only cause, with its figures") {
  const Habit usual{"/web/ann", "claude-sonnet"};
  const auto changed = [&](double Habit::* value, double to) {
    Habit habit = usual;
    habit.*value = to;
    return Lines(Explain({usual}, {habit}));
  };
  CHECK(changed(&Habit::requests, 100).empty());
  CHECK(changed(&Habit::requests, 480) == "requests /web/ann: more requests, 100 to 480\n");
  CHECK(changed(&Habit::requests, 0) == "requests /web/ann: fewer requests, 100 to 0\n");
  CHECK(changed(&Habit::prompt, 20'000) == "longer_prompts /web/ann: shorter prompts, 50000 to 20000 tokens\n");
  CHECK(changed(&Habit::response, 900) == "longer_responses /web/ann: longer responses, 500 to 900 tokens\n");
  CHECK(changed(&Habit::hit_rate, 0.4) == "cache_hits /web/ann: fewer cache hits, 90 % to 40 %\n");
  CHECK(changed(&Habit::usd_per_million, 6) == "price : a higher price of vendor/claude-sonnet, +100 %\n");
  CHECK(Lines(Explain({usual}, {{.path = "/web/ann", .model = "claude-opus", .usd_per_million = 5}})) ==
        "model /web/ann: another model, vendor/claude-sonnet to vendor/claude-opus\n");
  CHECK(Lines(Explain({{.path = "", .model = "new", .usd_per_million = 0}}, {{"", "new"}})) ==
        "price : vendor/new now has a price\n");
  CHECK(Explain({}, {}).empty());
}

TEST_CASE("what everybody has in common is one cause, and a team that stands out has its own") {
  std::vector<Habit> earlier;
  std::vector<Habit> later;
  for (int team = 0; team < 30; ++team) {
    for (const char* const person : {"/ann", "/bob", "/cem"}) {
      earlier.push_back({"/team" + std::to_string(team) + person, "claude-sonnet"});
      later.emplace_back(earlier.back()).requests = team == 7 ? 1000 : 120;
    }
  }
  CHECK(Lines(Explain(earlier, later)) ==
        "requests /team7: more requests, 300 to 3000\n"
        "requests : more requests, 8700 to 10440, among the others\n");
}

class Company {
 public:
  explicit Company(uint64_t seed) : random_(seed) {
    for (int team = 0; team < 12; ++team) {
      for (int person = 0; person < 8 + team * 2; ++person) {
        const std::string path = "/team" + std::to_string(team) + "/person" + std::to_string(person);
        const double requests = 120 * Factor(0.7);
        habits_.push_back({path, "claude-sonnet", requests, 60'000 * Factor(0.4), 600 * Factor(0.3), 0.9, 3});
        habits_.push_back({path, "claude-haiku", requests / 2, 8000 * Factor(0.4), 200 * Factor(0.3), 0.5, 1});
      }
    }
  }

  // Everybody's day differs from their habits, and one in ten is away.
  std::vector<Habit> Day() {
    std::vector<Habit> day = habits_;
    for (size_t i = 0; i < day.size(); i += 2) {
      const double activity = random_() % 10 == 0 ? 0 : Factor(0.3);
      for (Habit* const habit : {&day[i], &day[i + 1]}) {
        habit->requests *= activity * Factor(0.1);
        habit->prompt *= Factor(0.15);
        habit->response *= Factor(0.15);
        habit->hit_rate = 1 - (1 - habit->hit_rate) * Factor(0.15);
      }
    }
    return day;
  }

 private:
  double Factor(double spread) { return std::lognormal_distribution(0.0, spread)(random_); }

  std::mt19937_64 random_;
  std::vector<Habit> habits_;
};

void Plant(const std::string& cause, Habit& habit) {
  habit.requests *= cause == "requests" ? 3 : 1;
  habit.prompt *= cause == "longer_prompts" ? 3 : 1;
  habit.response *= cause == "longer_responses" ? 10 : 1;
  habit.hit_rate = cause == "cache_hits" ? 0.4 : habit.hit_rate;
  if (habit.model == "claude-sonnet" && (cause == "model" || cause == "price")) {
    habit.model = cause == "model" ? "claude-opus" : habit.model;
    habit.usd_per_million = cause == "model" ? 10 : 3.75;
  }
}

TEST_CASE("a planted cause comes first in at least 48 of 50 pairs of days") {
  const std::vector<std::string> kinds = {"requests", "longer_prompts", "longer_responses",
                                          "model",    "cache_hits",     "price"};
  int right = 0;
  for (uint64_t pair = 0; pair < 50; ++pair) {
    Company company(pair);
    const std::string& cause = kinds[pair % kinds.size()];
    const std::string who = cause == "price" ? "" : "/team" + std::to_string(pair % 11 + 1);
    const std::vector<Habit> earlier = company.Day();
    std::vector<Habit> later = company.Day();
    for (Habit& habit : later) {
      if (habit.path.starts_with(who + "/")) {
        Plant(cause, habit);
      }
    }

    const v1::CostCause first = Explain(earlier, later).front();
    const bool is_right = first.cause() == cause && (first.user_path() + "/").starts_with(who + "/");
    right += is_right ? 1 : 0;
    UNSCOPED_INFO((is_right ? "" : "planted " + cause + " " + who + ", found " + Lines({first})));
  }
  CHECK(right >= 48);
}

constexpr int64_t kMondayS = 20'822 * sums::kDayS;  // 4 January 2027

// Returns the days, counted from 0, on which the team is reported.
std::vector<int> SpikeDays(const std::vector<double>& usd_by_day) {
  sums::Groups groups;
  std::vector<int> days;
  for (int day = 0; day < std::ssize(usd_by_day); ++day) {
    const int64_t day_s = kMondayS + day * sums::kDayS;
    groups[{"/web", sums::TimeLabel(sums::TimeUnit::kDay, day_s)}].numbers[sums::kCostNanoUsd] =
        std::llround(usd_by_day[static_cast<size_t>(day)] * kDollar);
    if (!FindSpikes(groups, day_s).empty()) {
      days.push_back(day);
    }
  }
  return days;
}

TEST_CASE("weekends, holidays and a team's first days are no spike") {
  CHECK(SpikeDays({0, 0, 0, 0, 900, 2, 1, 950, 1000, 800}).empty());
  CHECK(SpikeDays({500, 500, 500, 500, 500, 0, 0, 3, 0, 2, 0, 5, 0, 0, 520}).empty());
  CHECK(SpikeDays({1, 1, 2, 15}).empty());

  std::mt19937_64 random(1);
  for (int team = 0; team < 200; ++team) {
    std::vector<double> days(static_cast<size_t>(team % 7), 0);
    while (days.size() < 90) {
      days.push_back((days.size() % 7 < 5 ? 400 : 20) * std::lognormal_distribution(0.0, 0.2)(random));
    }
    CAPTURE(team);
    CHECK(SpikeDays(days).empty());
  }
}

TEST_CASE("a day far above the usual one is reported, and a lasting rise only once") {
  CHECK(SpikeDays({100, 110, 90, 100, 95, 5, 4, 400, 100, 100}) == std::vector{7});
  CHECK(SpikeDays({100, 110, 90, 100, 400, 5, 4, 400, 420, 410}) == std::vector{4});
  CHECK(SpikeDays({100, 110, 90, 100, 400, 2000}) == std::vector{4, 5});
}

}  // namespace
}  // namespace aurora::causes
