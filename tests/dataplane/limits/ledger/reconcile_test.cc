#include "dataplane/limits/ledger/reconcile.h"

#include <array>
#include <random>
#include <vector>

#include "dataplane/limits/ledger/calendar.h"
#include "shared/base/calendar_period.h"
#include "tests/dataplane/limits/ledger/cluster.h"
#include "tests/support/test.h"

namespace aurora::quota {
namespace {

constexpr LimitId kBudget = Id(1, Window::kHour);
constexpr int64_t kBudgetMax = 1'000'000'000;

struct Hubs {
  Statement Begin(size_t hub, int64_t cost, int64_t exempt = 0) {
    Statement statement{kBudget, PeriodAt(Window::kHour, cluster.now().unix_seconds), cost, exempt,
                        Repricings(*cluster[hub].keeper, cluster.now())};
    Compare(*cluster[hub].keeper, cluster.now(), statement);
    return statement;
  }
  void Finish(size_t hub, const Statement& statement) {
    cluster.Run(200);
    RaiseBase(*cluster[hub].keeper, cluster.now(), statement);
    cluster.Run(50);
  }
  void Reconcile(size_t hub, int64_t cost, int64_t exempt = 0) { Finish(hub, Begin(hub, cost, exempt)); }
  void Reprice(size_t hub, int64_t change) {
    run += 2;
    CountRepricing(*cluster[hub].keeper, cluster.now(), run);
    RecordRepricing(*cluster[hub].keeper, cluster.now(), run, kBudget, change);
    cluster.Run(200);
  }
  std::vector<Total> Disk(size_t hub) {
    std::vector<Total> totals;
    cluster[hub].keeper->TakeTotals(true, totals);
    return totals;
  }
  // As admission sees it. -1: the hubs disagree.
  int64_t Spent() {
    const int64_t left = cluster[0].Left();
    return left == cluster[1].Left() && left == cluster[2].Left() ? kBudgetMax - left : -1;
  }

  Cluster cluster{3, {{kBudget, kBudgetMax}}};
  uint64_t run = 1000;
};

TEST_CASE("hubs that reconcile at once add earlier usage once, and missing usage takes nothing off") {
  Hubs hubs;
  hubs.cluster[2].Admit(0, 2);
  const Statement first = hubs.Begin(0, 7);
  const Statement second = hubs.Begin(1, 7);
  hubs.cluster.Run(200);
  RaiseBase(*hubs.cluster[0].keeper, hubs.cluster.now(), first);
  RaiseBase(*hubs.cluster[1].keeper, hubs.cluster.now(), second);
  hubs.Reconcile(2, 0);
  CHECK(hubs.Spent() == 7);
}

TEST_CASE("repricing takes off what it changed, and not the spending that has no usage rows") {
  Hubs hubs;
  hubs.cluster[0].Admit(0, 30 + 100);
  hubs.Reprice(1, -27);
  hubs.Reconcile(2, 3);
  hubs.Reconcile(0, 3);
  CHECK(hubs.Spent() == 103);
}

TEST_CASE("a report with the old prices does not undo a repricing") {
  Hubs hubs;
  hubs.cluster[0].Admit(0, 30);
  const Statement before = hubs.Begin(1, 30);
  hubs.Reprice(0, -27);
  hubs.Reconcile(0, 3);
  hubs.Finish(1, before);
  Statement stale = hubs.Begin(2, 30);
  stale.repricings = before.repricings;
  hubs.Finish(2, stale);
  CHECK(hubs.Spent() == 3);
}

TEST_CASE("neither running requests nor lost rows lower a base, also after a repricing") {
  Hubs hubs;
  hubs.Reconcile(0, 50);
  hubs.cluster[1].Admit(0, 60);
  hubs.Reprice(2, -1);
  for (const int64_t reported : {49, 0, 109}) {
    hubs.Reconcile(1, reported);
    CHECK(hubs.Spent() == 109);
  }
}

TEST_CASE("exempt requests stay exempt when their workflow is removed") {
  Hubs hubs;
  hubs.Reconcile(0, 10, 4);
  hubs.Reconcile(1, 10, 0);
  CHECK(hubs.Spent() == 6);
}

TEST_CASE("adjustments are stored without negative units, and end with their period") {
  Hubs hubs;
  hubs.Reconcile(0, 30);
  hubs.Reprice(0, -20);
  hubs.Reconcile(0, 10);
  const std::vector<Total> disk = hubs.Disk(1);
  for (const Total& total : disk) {
    CHECK(total.units >= 0);
  }
  Hubs restored;
  restored.cluster[2].keeper->Merge(restored.cluster.now(), disk);
  const Statement late = restored.Begin(0, 50);
  restored.cluster.Run(200);
  CHECK(restored.Spent() == 10);
  restored.cluster.Run(3'600'000);
  restored.Finish(0, late);
  CHECK(restored.Spent() == 0);
  CHECK_FALSE(IsBudgetOpen(*restored.cluster[0].keeper, restored.cluster.now(), kBudget));
}

TEST_CASE("a confirmation that was requested is missing while a hub is silent") {
  Hubs hubs;
  Keeper& keeper = *hubs.cluster[0].keeper;
  const uint64_t frame = keeper.RequestConfirmation();
  CHECK_FALSE(keeper.IsConfirmed(frame));
  hubs.cluster.Run(30);
  CHECK(keeper.IsConfirmed(frame));
  hubs.cluster[2].up = false;
  const uint64_t next = keeper.RequestConfirmation();
  hubs.cluster.Run(2000);
  CHECK_FALSE(keeper.IsConfirmed(next));
}

TEST_CASE("a confirmation follows all that the hub had counted before it was requested") {
  Hubs hubs;
  Keeper& keeper = *hubs.cluster[0].keeper;
  for (int64_t counted = 1; counted <= 20; ++counted) {
    hubs.cluster[2].Admit(0, 1);
    const uint64_t frame = keeper.RequestConfirmation();
    for (int step = 0; step < 10 && !keeper.IsConfirmed(frame); ++step) {
      hubs.cluster.Run(10);
    }
    REQUIRE(keeper.BalanceOf(hubs.cluster.now(), kBudget).counted == counted);
  }
}

TEST_CASE("reports and the ledger have the same periods") {
  for (int64_t time = Cluster::kUnix; time < Cluster::kUnix + 800 * 86'400; time += 11 * 3600) {
    for (const auto& [name, window] : {std::pair("hour", Window::kHour), std::pair("day", Window::kDay),
                                       std::pair("week", Window::kWeek), std::pair("month", Window::kMonth)}) {
      const CalendarPeriod period = CalendarPeriodAt(name, time);
      const uint32_t number = PeriodAt(window, time);
      const bool same =
          period.since_s == PeriodStart(window, number) && period.until_s == PeriodStart(window, number + 1);
      REQUIRE(same);
    }
  }
}

// Each hub learns on its own that the budget was created or deleted, and reconciles while the others go on.
class BudgetHistory {
 public:
  BudgetHistory(uint64_t seed, bool loses_rows) : random_(seed), loses_rows_(loses_rows) {}

  void Step() {
    const size_t hub = random_() % 3;
    const uint64_t choice = random_() % 200;
    if (choice < 4) {
      enforces_[hub] = !enforces_[hub];
    } else if (choice < 6) {
      const int64_t cost = logged_[hub] * static_cast<int64_t>(random_() % 7) / 4;
      hubs_.Reprice(hub, cost - logged_[hub]);
      may_fall_by_ += std::max<int64_t>(logged_[hub] - cost, 0);
      logged_[hub] = cost;
    } else if (choice < 10) {
      reports_.push_back({hub, Bill(), Repricings(*hubs_.cluster[hub].keeper, hubs_.cluster.now())});
    } else if (choice < 14 && !reports_.empty()) {
      const Report report = reports_[random_() % reports_.size()];
      Pass(report);
    } else if (choice == 15) {  // a member is absent
      Pass({hub, Bill() - logged_[random_() % 3], Repricings(*hubs_.cluster[hub].keeper, hubs_.cluster.now())});
    } else if (choice == 16 && loses_rows_) {
      const int64_t lost = logged_[hub] / static_cast<int64_t>(1 + random_() % 4);
      logged_[hub] -= lost;
      missing_ += lost;
    } else if (choice == 14) {
      EndRequests();
      hubs_.cluster.Start(hub, random_() % 2 == 0 ? hubs_.Disk(hub) : std::vector<Total>());
      hubs_.cluster.Run(2000);
    } else if (choice < 30) {
      EndRequests();
    } else {
      running_.push_back({hub, hubs_.cluster[hub].Ask(0, 1 + static_cast<int64_t>(random_() % 99)), enforces_[hub]});
      if (enforces_[hub]) {
        REQUIRE(hubs_.cluster[hub].loop->Admit({&running_.back().booking, 1}).kind == Verdict::Kind::kAdmitted);
      }
    }
  }
  void CheckAtRest() {
    EndRequests();
    const size_t hub = random_() % 3;
    Pass({hub, Bill(), Repricings(*hubs_.cluster[hub].keeper, hubs_.cluster.now())});
    REQUIRE(hubs_.Spent() >= Bill());
    REQUIRE(hubs_.Spent() <= Bill() + missing_);
    may_fall_by_ = 0;  // a repricing that a whole pass has seen must not excuse a later fall
  }
  void NextPeriod() {
    hubs_.cluster.Run((3602 - hubs_.cluster.now().unix_seconds % 3600) * 1000);
    logged_ = {};
    missing_ = 0;
    reports_.clear();
  }

 private:
  struct Request {
    size_t hub;
    Booking booking;
    bool counted;
  };
  struct Report {
    size_t hub;
    int64_t cost;
    int64_t repricings;
  };

  int64_t Bill() const { return logged_[0] + logged_[1] + logged_[2]; }
  // Whatever the report lacks, and whatever is running, only repricing lowers what admission sees.
  void Pass(const Report& report) {
    hubs_.cluster.Run(200);
    const int64_t before = hubs_.Spent();
    REQUIRE(before >= 0);
    Statement statement = hubs_.Begin(report.hub, report.cost);
    statement.repricings = report.repricings;
    hubs_.Finish(report.hub, statement);
    may_fall_by_ -= std::max<int64_t>(before - hubs_.Spent(), 0);
    REQUIRE(may_fall_by_ >= 0);
  }
  void EndRequests() {
    for (Request& request : running_) {
      const auto cost = static_cast<int64_t>(random_() % 100);
      if (request.counted) {
        (void)hubs_.cluster[request.hub].loop->Settle(request.booking, cost);
      }
      (loses_rows_ && random_() % 10 == 0 ? missing_ : logged_[request.hub]) += cost;
    }
    running_.clear();
    hubs_.cluster.Run(200);
  }

  std::mt19937_64 random_;
  const bool loses_rows_;
  int64_t missing_ = 0;  // the cost of requests whose rows were lost or never written
  int64_t may_fall_by_ = 0;
  Hubs hubs_;
  std::array<bool, 3> enforces_{};
  std::array<int64_t, 3> logged_{};
  std::vector<Request> running_;
  std::vector<Report> reports_;
};

TEST_CASE("in random histories only repricing lowers a budget, and at rest it exceeds the bill only by missing rows") {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    CAPTURE(seed);
    BudgetHistory history(seed, seed > 10);
    for (int step = 1; step <= 12'000; ++step) {
      history.Step();
      if (step % 200 == 0) {
        history.CheckAtRest();
      }
      if (step == 6000) {
        history.NextPeriod();
      }
    }
  }
}

}  // namespace
}  // namespace aurora::quota
