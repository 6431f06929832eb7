#include "dataplane/limits/sessions/table.h"

#include "tests/support/test.h"

namespace aurora::agent_sessions {
namespace {

constexpr int64_t kNow = 1'800'000'000;
constexpr SessionId kOne{1, 1};

bool Request(Table& table, SessionId id, int64_t cap, int64_t now_s = kNow) {
  const bool admitted = table.Reserve(id, {cap, 0}, {1, 0}, now_s) == Verdict::kAdmitted;
  if (admitted) {
    table.Release(id, {1, 0}, {1, 0}, now_s);
  }
  return admitted;
}

void Deliver(const std::vector<Row>& rows, Table& to, int64_t now_s = kNow) {
  for (const Row& row : rows) {
    to.Merge(row, false, now_s);
  }
}

TEST_CASE("a running request holds its estimate, and only its cost stays") {
  Table table(0);
  REQUIRE(table.Reserve(kOne, {0, 10}, {1, 10}, kNow) == Verdict::kAdmitted);
  CHECK(table.Reserve(kOne, {0, 10}, {1, 1}, kNow) == Verdict::kCostReserved);
  table.Release(kOne, {1, 10}, {1, 9}, kNow);
  REQUIRE(table.Reserve(kOne, {0, 10}, {1, 5}, kNow) == Verdict::kAdmitted);
  table.Release(kOne, {1, 5}, {1, 1}, kNow);
  CHECK(table.Reserve(kOne, {0, 10}, {1, 1}, kNow) == Verdict::kCostUsed);
}

TEST_CASE("rows count once, in whichever order and however often they arrive") {
  Table a(100);
  Table b(200);
  REQUIRE(Request(a, kOne, 4));
  const std::vector<Row> early = a.TakeUnsent(10);
  REQUIRE(Request(a, kOne, 4));
  REQUIRE(Request(b, kOne, 4));
  Deliver(a.TakeUnsent(10), b);
  Deliver(early, b);
  Deliver(b.TakeUnsent(10), a);
  CHECK_FALSE(a.has_unsent());
  for (Table* const table : {&a, &b}) {
    CHECK(Request(*table, kOne, 4));
    CHECK_FALSE(Request(*table, kOne, 4));
  }
}

TEST_CASE("a session ends a day after its last request, also on a node that learns of it later") {
  constexpr int64_t kEnd = kNow + Table::kIdleSeconds;
  Table a(100);
  Table b(200);
  REQUIRE(Request(a, kOne, 1));
  Deliver(a.AllRows(), b, kEnd - 1);
  for (Table* const table : {&a, &b}) {
    CHECK_FALSE(Request(*table, kOne, 1, kEnd - 1));
    CHECK(Request(*table, kOne, 1, kEnd));
  }
}

TEST_CASE("keys that flood the table lose only their own sessions") {
  const uint64_t keys = GENERATE(1U, 15U);
  Table table(0);
  REQUIRE(Request(table, kOne, 1));
  for (uint64_t i = 0; i < keys * (Table::kRowsPerKey + 100); ++i) {
    Request(table, {2 + i % keys, i}, 1);
  }
  CHECK(table.rows() == (keys == 1 ? Table::kRowsPerKey + 1 : Table::kRowsMax));
  CHECK(table.TakeUnsent(SIZE_MAX).size() == table.rows());
  CHECK_FALSE(Request(table, kOne, 1));
  CHECK(Request(table, {99, 1}, 1));
  CHECK_FALSE(Request(table, {99, 1}, 1));
}

}  // namespace
}  // namespace aurora::agent_sessions
