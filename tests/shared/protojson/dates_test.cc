#include "shared/protojson/dates.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::protojson {

TEST_CASE("a date is read in the forms that people use") {
  constexpr int64_t kLastDayOf2026 = 20'818;
  for (const std::string_view text : {"2026-12-31", "31.12.2026", "12/31/2026", "31/12/2026", "2026/12/31"}) {
    INFO(text);
    CHECK(ReadDay(text).value() == kLastDayOf2026);
  }
  CHECK(ReadDay("05/05/2026").ok());
  for (const std::string_view text : {"30d", "never", "2026-07-28T10:00:00Z", "", "1.2", "a-b-c"}) {
    INFO(text);
    CHECK(!ReadDay(text).value().has_value());
  }
}

TEST_CASE("a date that does not exist is refused, and one that can be two is asked back") {
  CHECK(ReadDay("2026-02-30").status().message() == "\"2026-02-30\" is not a date, want such as 2026-12-31");
  CHECK(!ReadDay("31.12.26").ok());
  CHECK(ReadDay("03/04/2026").status().message() ==
        "\"03/04/2026\" can mean 2026-04-03 or 2026-03-04; write one of them");
}

TEST_CASE("a date begins a period with its day, and ends one after its day") {
  const auto read = [](std::string_view name, std::string_view text) {
    return FormatTime(ReadTime(name, text).value().seconds, 0);
  };
  CHECK(read("since", "31.12.2026") == "2026-12-31T00:00:00Z");
  CHECK(read("effective_from", " 2026-12-31 ") == "2026-12-31T00:00:00Z");
  CHECK(read("until", "2026-12-31") == "2027-01-01T00:00:00Z");
  CHECK(read("expires_at", "12/31/2026") == "2027-01-01T00:00:00Z");
  CHECK(read("expires_at", "9999-12-31") == "9999-12-31T23:59:59Z");
  CHECK(read("expires_at", "2026-12-31T10:00:00+01:00") == "2026-12-31T09:00:00Z");
  CHECK(ReadTime("expires_at", "30d").status().message() ==
        "\"30d\" is not allowed, want a date such as 2026-07-28 or an RFC 3339 time such as 2026-07-28T10:00:00Z");
}

}  // namespace aurora::protojson
