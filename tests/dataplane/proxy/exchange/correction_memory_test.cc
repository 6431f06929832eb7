#include "dataplane/proxy/exchange/attempts/correction_memory.h"

#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

TEST_CASE("a correction is kept once, for its scope and its lifetime") {
  CorrectionTable table;
  table.Remember(1, {.path = "top_p"}, Instant());
  table.Remember(1, {.path = "top_p"}, Instant());
  CHECK(table.Recall(1, Instant()).size() == 1);
  CHECK(table.Recall(2, Instant()).empty());
  CHECK(table.Recall(1, Instant() + CorrectionTable::kLifetime).empty());
}

TEST_CASE("many rejected values displace only those of their own scope, and many scopes the oldest one") {
  CorrectionTable table;
  table.Remember(0, {}, Instant());
  for (int value = 0; value < 10'000; ++value) {
    table.Remember(1, {.rejected = std::to_string(value)}, Instant());
  }
  CHECK(table.Recall(0, Instant()).size() == 1);
  CHECK(table.Recall(1, Instant()).size() == CorrectionTable::kPerScopeMax);

  for (uint64_t scope = 2; scope <= CorrectionTable::kScopesMax; ++scope) {
    table.Remember(scope, {}, Instant());
  }
  CHECK(table.Recall(0, Instant()).empty());
  CHECK(table.Recall(1, Instant()).back().rejected == "9999");
}

}  // namespace
}  // namespace aurora::exchange
