#include "dataplane/routing/health/hint_filter.h"

#include "tests/support/test.h"

namespace aurora::health {

TEST_CASE("a hub passes on the same hint once in a window, and a bounded number of different ones") {
  const Instant start = Instant::FromMicros(1);
  HintFilter filter;
  CHECK(filter.Pass({"p", "m", true}, start));
  CHECK(!filter.Pass({"p", "m", true}, start + HintFilter::kWindow / 2));
  CHECK(filter.Pass({"p", "m", false}, start));
  CHECK(filter.Pass({"p", "m", true}, start + HintFilter::kWindow));
  size_t passed = 1;
  for (int i = 0; i < 1000; ++i) {
    passed += filter.Pass({"p", std::to_string(i), true}, start + HintFilter::kWindow) ? 1U : 0U;
  }
  CHECK(passed == HintFilter::kHintsMax);
}

}  // namespace aurora::health
