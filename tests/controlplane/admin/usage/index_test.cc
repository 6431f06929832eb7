#include <fstream>
#include <map>
#include <random>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/usage/index/indexer.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/log_report.h"
#include "controlplane/admin/usage/turns.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "shared/schema/traffic_index_db.h"
#include "tests/controlplane/admin/usage/usage_node.h"

namespace aurora::traffic {
namespace {

constexpr int64_t kLogStartUs = (kNow - 10 * kDayMs) * 1000;
constexpr int64_t kBatchEveryUs = kHourUs / 2;

struct Logged {
  int64_t id = 0;
  int64_t start_us = 0;
  std::string request_id;
  std::string session;
  std::string path;
  int64_t cost = 0;
};

std::string_view KeyOf(const Logged& row) {
  return row.start_us % 7 == 0 ? "rare" : "usual";
}

bool HasSecret(const Logged& row) {
  return row.start_us % 11 == 0;
}

bool HasFailed(const Logged& row) {
  return row.start_us % 5 == 0;
}

// A log that changes through plain SQL, as under an older program, beside a list of what it holds.
class IndexedLog {
 public:
  IndexedLog() : db_(Must(schema::OpenTrafficForWrite(path()))) { Add(kLogStartUs, 200); }

  std::string path() const { return dir_.Path("traffic.db"); }
  std::string index_path() const { return schema::TrafficIndexPath(path()); }
  void Execute(const std::string& sql) { REQUIRE(db_.Execute(sql).ok()); }

  void Add(int64_t first_id, int batches) {
    for (int i = 0; i < batches; ++i) {
      const int64_t id = first_id + i * kBatchEveryUs;
      Write("INSERT INTO usage_batch VALUES (?1, ?1 - 1, ?1, 2, ?2)", batches_[id] = {Made(id - 1), Made(id)});
    }
  }
  void Reprice(int64_t since_id) {
    for (auto at = batches_.lower_bound(since_id); at != batches_.end(); ++at) {
      at->second.front().cost += 1000;
      Write("UPDATE usage_batch SET data = ?2 WHERE last_id = ?1", at->second);
    }
  }
  void Delete(int64_t first_id, int64_t last_id) {
    Execute(absl::StrCat("DELETE FROM usage_batch WHERE last_id BETWEEN ", first_id, " AND ", last_id));
    batches_.erase(batches_.lower_bound(first_id), batches_.upper_bound(last_id));
  }
  absl::StatusOr<bool> Step() const { return UpdateIndex({path(), 0, 70, 40}, kNow); }
  void Index() const {
    for (int steps = 0; !Must(Step()); ++steps) {
      REQUIRE(steps < 200);
    }
  }
  // The newest first.
  std::vector<Logged> Rows() const {
    std::vector<Logged> rows;
    for (auto at = batches_.rbegin(); at != batches_.rend(); ++at) {
      rows.insert(rows.end(), at->second.rbegin(), at->second.rend());
    }
    return rows;
  }
  int Visited(const LogQuery& query) const {
    int rows = 0;
    Must(Must(LogSearch::Open(path(), Duration::Seconds(60))).ForEach(query, [&](const auto&) { return ++rows > 0; }));
    return rows;
  }
  int64_t Below(int64_t bound) { return static_cast<int64_t>(random_() >> 1) % bound; }

 private:
  Logged Made(int64_t id) {
    const std::vector<std::string> ids = {absl::StrCat(absl::Hex(random_()), absl::Hex(random_())), "the-same-id-again",
                                          absl::StrCat(Below(30)), absl::StrCat("nightly-job-", Below(300)),
                                          absl::StrCat(std::string(40, '0'), Below(5000))};
    return {id,
            id - Below(Below(150) == 0 ? 2 * kDayUs : kHourUs),
            ids[static_cast<size_t>(Below(5))],
            Below(4) == 0 ? "" : absl::StrCat("session-", Below(12)),
            Below(2) == 0 ? "/red" : "/blue",
            1 + Below(100)};
  }
  void Write(std::string_view sql, const std::vector<Logged>& rows) {
    schema::UsageBatchEncoder batch;
    for (const Logged& logged : rows) {
      schema::UsageRow row;
      row.id = logged.id;
      row.started_at_us = logged.start_us;
      row.request_id = logged.request_id;
      row.session = logged.session;
      row.user_path = logged.path;
      row.auth_key_id = KeyOf(logged);
      row.model = KeyOf(logged);
      row.outcome = HasFailed(logged) ? "rejected" : "success";
      row.status = HasFailed(logged) ? 429 : 200;
      row.input_tokens = kCachedTokensMin;
      row.secrets = HasSecret(logged) ? "a secret" : "";
      row.cost_nano_usd = logged.cost;
      batch.Add(row);
    }
    REQUIRE(Must(db_.Prepare(sql)).Bind(1, rows.back().id).BindBlob(2, batch.Finish()).Run().ok());
  }

  aurora::testing::TempDir dir_;
  sqlite::Database db_;
  std::mt19937_64 random_{7};
  std::map<int64_t, std::vector<Logged>> batches_;
};

void CheckList(const IndexedLog& log, v1::ListUsageRequest request, absl::FunctionRef<bool(const Logged&)> matches) {
  INFO(request.ShortDebugString());
  std::vector<int64_t> expected;
  for (const Logged& row : log.Rows()) {
    if (matches(row)) {
      expected.push_back(row.id);
    }
  }
  std::vector<int64_t> listed;
  request.set_time_limit_ms(1);
  do {
    const v1::ListUsageResponse page = Must(ListUsage(log.path(), request, 45));
    for (const v1::UsageEntry& entry : page.entries()) {
      listed.push_back(entry.id());
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  CHECK(listed == expected);
}

void CheckSessions(const IndexedLog& log, int64_t since_s, int64_t until_s, const std::string& path) {
  std::map<std::string, int64_t> expected;
  for (const Logged& row : log.Rows()) {
    const int64_t start_s = row.start_us / kSecondUs;
    if (!row.session.empty() && start_s >= since_s && start_s < until_s && row.path.starts_with(path)) {
      expected[row.session] += row.cost;
    }
  }
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(since_s);
  request.mutable_until()->set_seconds(until_s);
  request.mutable_filter()->set_user_path(path);
  const sums::Grouping grouping = Must(sums::Grouping::Parse("session", ""));
  sums::Cells cells(grouping.selection());
  CHECK(Must(SumLog(log.path(), request, grouping, Duration::Seconds(60), &cells)) == 0);
  std::map<std::string, int64_t> reported;
  for (const auto& [values, sums] : grouping.Apply(cells)) {
    reported[values.front()] = sums[sums::kCostNanoUsd];
  }
  CHECK(reported == expected);
}

void CheckTurns(const IndexedLog& log, const std::string& path, uint32_t sample) {
  std::vector<int64_t> expected;
  for (const Logged& row : log.Rows()) {
    schema::UsageRow of_session;
    of_session.session = row.session;
    if (IsInSample(of_session, sample) && row.path.starts_with(path)) {
      expected.push_back(row.start_us);
    }
  }
  v1::UsageFilter filter;
  filter.set_user_path(path);
  v1::TurnsRequest request;
  request.set_until_us(INT64_MAX);
  request.set_filter(filter.SerializeAsString());
  request.set_sample(sample);
  v1::ConversationTurns read;
  LogSearch search = Must(LogSearch::Open(log.path(), Duration::Seconds(60)));
  REQUIRE(AddTurns(search, request, read).ok());
  CHECK(!expected.empty());
  CHECK(std::ranges::equal(read.turns(), expected, {}, &v1::Turn::started_at_us));
}

void CheckQueries(IndexedLog& log) {
  const std::vector<Logged> rows = log.Rows();
  CheckTurns(log, "", 2);
  CheckTurns(log, "/red", 1);
  CheckTurns(log, "/red", 2);
  CheckSessions(log, 0, kNow / 1000, "");
  for (int i = 0; i < 3; ++i) {
    const Logged& one = rows[static_cast<size_t>(log.Below(std::ssize(rows)))];
    const auto same = [&](const Logged& row) { return row.request_id == one.request_id && row.path == one.path; };
    CHECK(Must(FindUsage(log.path(), one.request_id, one.path)).id() == std::ranges::find_if(rows, same)->id);
    CHECK(absl::IsNotFound(FindUsage(log.path(), one.request_id, "/other").status()));
    v1::ListUsageRequest r;
    r.set_request_id(one.request_id.substr(0, static_cast<size_t>(1 + log.Below(44))));
    CheckList(log, r, [&](const Logged& row) { return row.request_id.starts_with(r.request_id()); });
    r.Clear();
    r.set_search(i == 0 ? "blue" : one.request_id);
    CheckList(log, r, [&](const Logged& row) {
      return row.request_id.starts_with(r.search()) || row.path.ends_with(r.search());
    });
    r.Clear();
    r.mutable_filter()->set_session(one.session);
    r.mutable_since()->set_seconds((one.start_us - log.Below(3 * kDayUs)) / kSecondUs);
    r.mutable_until()->set_seconds(one.start_us / kSecondUs + 1);
    CheckList(log, r, [&](const Logged& row) {
      return (one.session.empty() || row.session == one.session) && row.start_us >= MicrosOf(r.since()) &&
             row.start_us < MicrosOf(r.until());
    });
    CheckSessions(log, r.since().seconds(), r.until().seconds(), one.path);
  }
}

TEST_CASE("queries are exact after every step of indexing", "[usage]") {
  IndexedLog log;
  do {
    CheckQueries(log);
  } while (!Must(log.Step()));
}

TEST_CASE("queries are exact with an index of 0.6.0, which has no paths", "[usage]") {
  IndexedLog log;
  log.Index();
  REQUIRE(Must(schema::OpenTrafficIndex(log.index_path()))
              .Execute("DELETE FROM posting WHERE segment % 2 = 0 AND term >= x'6e' AND term < x'71'")
              .ok());
  CheckQueries(log);
}

TEST_CASE("queries are exact when the log changes behind the index, and the index follows", "[usage]") {
  IndexedLog log;
  log.Index();
  int days_with_deletions = 0;
  SECTION("newer rows") {
    log.Add(kLogStartUs + 200 * kBatchEveryUs, 50);
  }
  SECTION("older rows") {
    log.Add(kLogStartUs - 50 * kBatchEveryUs, 50);
  }
  SECTION("rows between others") {
    log.Add(kLogStartUs + kDayUs + 77, 60);
  }
  SECTION("new prices") {
    log.Reprice(kLogStartUs + kDayUs);
  }
  SECTION("retention") {
    days_with_deletions = 1;
    log.Delete(0, kLogStartUs + kDayUs);
  }
  SECTION("a hole") {
    days_with_deletions = 1;
    log.Delete(kLogStartUs + kDayUs, kLogStartUs + kDayUs + kHourUs);
  }
  SECTION("other rows instead of the newest") {
    days_with_deletions = 2;
    log.Delete(kLogStartUs + 3 * kDayUs, INT64_MAX);
    log.Add(kLogStartUs + 3 * kDayUs + 77, 60);
  }
  SECTION("a damaged index") {
    std::ofstream(log.index_path()) << std::string(9000, 'x');
    CheckQueries(log);
    CHECK(absl::IsDataLoss(log.Step().status()));
  }
  CheckQueries(log);
  log.Index();
  CheckQueries(log);
  CHECK(log.Visited({.terms = Terms::OfRequestId("unknown")}) == 0);
  CHECK(log.Visited({.take_sessions = [](std::string_view) { return true; }}) <= 96 * days_with_deletions);
}

TEST_CASE("the index adds nothing up while a repricing goes on, and does so afterwards", "[usage]") {
  IndexedLog log;
  Rewrites rewrites;
  const auto rows_without_sums_at = [&](int64_t now_ms) {
    for (int steps = 0; !Must(UpdateIndex({log.path(), 0, 70, 40}, now_ms, &rewrites)); ++steps) {
      REQUIRE(steps < 200);
    }
    return log.Visited({.take_sessions = [](std::string_view) { return true; }});
  };
  CHECK(rows_without_sums_at(kNow) == 0);

  for (const int64_t after_ms : {0, 1500, 3000}) {
    log.Reprice(kLogStartUs);
    CHECK(rows_without_sums_at(kNow + after_ms) == 400);
    CHECK(rewrites.is_under_way);
    CheckQueries(log);
  }
  CHECK(rows_without_sums_at(kNow + 5000) == 0);
  CHECK_FALSE(rewrites.is_under_way);
}

TEST_CASE("a search without time advances and finds each row once", "[usage]") {
  IndexedLog log;
  for (int i = 0; i < 8; ++i) {
    Must(log.Step());
  }
  LogQuery query = {.terms = Terms::OfSession("session-3"), .text = "session-3"};
  int found = 0;
  int calls = 0;
  const auto count = [&](const schema::UsageRow& row) {
    found += row.session == "session-3" ? 1 : 0;
    return true;
  };
  for (; query.last_id > 0; ++calls) {
    REQUIRE(calls <= 200);
    query.last_id = Must(Must(LogSearch::Open(log.path(), Duration())).ForEach(query, count));
  }
  CHECK(calls > found);
  CHECK(found == std::ranges::count(log.Rows(), "session-3", &Logged::session));
}

TEST_CASE("a list by key, path or failure reads only its rows, and scans a segment of an older release", "[usage]") {
  IndexedLog log;
  log.Index();
  const auto is_wanted = [](const Logged& row) { return KeyOf(row) == "rare" && row.path == "/red" && HasFailed(row); };
  LogQuery query;
  query.filter.key = "rare";
  query.filter.path = "/red";
  query.filter.only_failed = true;
  CHECK(log.Visited(query) == std::ranges::count_if(log.Rows(), is_wanted));
  query.filter.key = "unknown";
  CHECK(log.Visited(query) == 0);

  const auto check_lists = [&] {
    v1::ListUsageRequest request;
    request.set_status("429");
    CheckList(log, request, HasFailed);
    request.mutable_filter()->set_auth_key_id("rare");
    request.mutable_filter()->set_user_path("/red");
    CheckList(log, request, is_wanted);
    request.Clear();
    request.mutable_filter()->set_person("blue");
    request.mutable_filter()->set_model("rare");
    CheckList(log, request, [](const Logged& row) { return row.path == "/blue" && KeyOf(row) == "rare"; });
  };
  check_lists();
  sqlite::Database index = Must(schema::OpenTrafficIndex(log.index_path()));
  REQUIRE(index.Execute("DELETE FROM posting WHERE segment % 2 = 0 AND term < x'6e'").ok());
  check_lists();
}

TEST_CASE("a list by model, status, finding or person reads only its rows", "[usage]") {
  IndexedLog log;
  log.Index();
  LogQuery query;
  query.filter.model = "rare";
  CHECK(log.Visited(query) == std::ranges::count(log.Rows(), "rare", KeyOf));
  query.filter.provider = "unused";
  CHECK(log.Visited(query) == 0);

  CHECK(log.Visited({.statuses = std::pair(400, 499)}) == std::ranges::count_if(log.Rows(), HasFailed));
  CHECK(log.Visited({.statuses = std::pair(503, 503)}) == 0);
  CHECK(log.Visited({.only_with_findings = true}) == std::ranges::count_if(log.Rows(), HasSecret));
  CHECK(log.Visited({.only_long_prompts = true}) == std::ssize(log.Rows()));

  query = {};
  query.filter.person = "blue";
  CHECK(log.Visited(query) == std::ranges::count(log.Rows(), "/blue", &Logged::path));
}

TEST_CASE("the index of callers finds a person in any case and alphabet", "[usage]") {
  const IndexedLog log;
  sqlite::Database index = Must(schema::OpenTrafficIndex(log.index_path()));
  REQUIRE(index
              .Execute("INSERT INTO caller VALUES ('k', '/a/Ann', 0), ('k', '/ann/bob', 0), ('k', '/a/joann', 0), "
                       "('k', '/a/Änne', 0), ('k', '/ann', 0)")
              .ok());
  const std::string count = absl::StrCat("SELECT count(*) FROM caller INDEXED BY caller_by_person WHERE ",
                                         std::string(schema::kPersonOfCaller));
  CHECK(Must(index.QueryInt64(count + " = 'ann'")) == 2);
  CHECK(Must(index.QueryInt64(count + " = ''")) == 1);
}

TEST_CASE("a lookup by time does not read later days", "[usage]") {
  IndexedLog log;
  log.Index();
  log.Execute(absl::StrCat("UPDATE usage_batch SET data = 'damaged' WHERE last_id > ", kLogStartUs + 3 * kDayUs));
  CHECK(log.Visited({.until_us = kLogStartUs + kHourUs}) >= 4);
}

TEST_CASE("a damaged batch is reported, and the rows around it are indexed", "[usage]") {
  IndexedLog log;
  log.Execute(absl::StrCat("UPDATE usage_batch SET data = 'damaged' WHERE last_id = ", kLogStartUs + kDayUs));
  log.Index();
  CHECK(absl::IsDataLoss(FindUsage(log.path(), "unknown", "").status()));
  CHECK(log.Visited({.since_us = kLogStartUs + kDayUs + 1, .terms = Terms::OfRequestId("unknown")}) == 0);
}

TEST_CASE("the index forgets deleted rows, and does not grow on a full disk", "[usage]") {
  IndexedLog log;
  CHECK(absl::IsResourceExhausted(UpdateIndex({log.path(), INT64_MAX}, kNow).status()));
  log.Index();
  log.Delete(0, INT64_MAX);
  log.Index();
  sqlite::Database index = Must(schema::OpenTrafficIndexForRead(log.index_path()));
  for (const char* const table : {"segment", "posting", "session_sums", "caller"}) {
    CHECK(Must(index.QueryInt64(absl::StrCat("SELECT count(*) FROM ", table))) == 0);
  }
}

}  // namespace
}  // namespace aurora::traffic
