// What a loop notices of credentials, for the log.
#include "dataplane/routing/health/credential_watch.h"

#include "tests/support/test.h"

namespace aurora::health {
namespace {

TEST_CASE("refusals of a credential are counted until the next look") {
  CredentialWatch watch;
  const Instant now = Instant::FromMicros(1'000'000);
  watch.Answered(3, 200, now);
  watch.Answered(3, 400, now);
  CHECK(!watch.troubled());
  watch.Answered(3, 401, now);
  watch.Answered(3, 403, now);
  watch.Answered(3, 429, now);
  watch.Answered(4, 429, now);
  const std::vector<CredentialReport> reports = watch.Take();
  REQUIRE(reports.size() == 2);
  CHECK(reports[0].slot == 3);
  CHECK(reports[0].refused == 2);
  CHECK(reports[0].limited == 1);
  CHECK(reports[0].status == 403);
  CHECK(reports[1].limited == 1);
  CHECK(watch.Take().empty());
  CHECK(watch.troubled());
}

TEST_CASE("a credential works again once nothing was refused for a while") {
  CredentialWatch watch;
  const Instant start = Instant::FromMicros(1'000'000);
  watch.Answered(3, 403, start);
  (void)watch.Take();
  watch.Answered(3, 200, start + Duration::Seconds(59));
  CHECK(watch.Take().empty());
  watch.Answered(3, 200, start + CredentialWatch::kSettled);
  const std::vector<CredentialReport> reports = watch.Take();
  REQUIRE(reports.size() == 1);
  CHECK(reports[0].works);
  CHECK(!watch.troubled());
}

}  // namespace
}  // namespace aurora::health
