// The texts that workflows with `audit` keep, in a real traffic.db.
#include "dataplane/telemetry/metering/texts.h"

#include "shared/schema/traffic_db.h"
#include "tests/support/temp_dir.h"
#include "tests/support/test.h"

namespace aurora::metering {
namespace {

model::KeptText TextAt(int64_t at_us, size_t size) {
  return {at_us, "r" + std::to_string(at_us), "key", std::string(size, 'a'), std::string(size, 'b')};
}

TEST_CASE("kept texts are deleted by age, then the oldest by size") {
  const aurora::testing::TempDir dir;
  auto db = schema::OpenTrafficForWrite(dir.Path("traffic.db"));
  REQUIRE(db.ok());
  std::deque<model::KeptText> texts;
  for (int64_t at = 1; at <= 1000; ++at) {
    texts.push_back(TextAt(at, 50));
  }
  REQUIRE(AddTexts(*db, texts).ok());
  CHECK(*TrimTexts(*db, 0, UINT64_MAX) == 100'000);
  CHECK(*TrimTexts(*db, 501, UINT64_MAX) == 50'000);
  CHECK(*db->QueryInt64("SELECT MIN(at_us) FROM request_text") == 501);
  const auto left = TrimTexts(*db, 501, 40'000);
  REQUIRE(left.ok());
  CHECK(*left <= 40'000);
  CHECK(*left > 0);
  CHECK(*db->QueryInt64("SELECT MAX(at_us) FROM request_text") == 1000);
  CHECK(*TrimTexts(*db, 0, 0) == 0);
}

}  // namespace
}  // namespace aurora::metering
