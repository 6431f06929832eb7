#include "controlplane/admin/audit_copies/sign_ins.h"

#include "tests/support/test.h"

namespace aurora::admin {
namespace {

constexpr int64_t kStart = 1'700'000'000'000;

TEST_CASE("the first try of an address is told at once, the next ones together") {
  SignIns tries;
  tries.Count("192.0.2.1", false, kStart);
  auto due = tries.Take(kStart, false);
  REQUIRE(due.size() == 1);
  CHECK(due[0].action == "refuse");
  CHECK(due[0].address == "192.0.2.1");
  CHECK(due[0].detail.empty());
  for (int i = 1; i <= 50; ++i) {
    tries.Count("192.0.2.1", false, kStart + i);
  }
  CHECK(tries.Take(kStart + SignIns::kTogetherMs - 1, false).empty());
  due = tries.Take(kStart + SignIns::kTogetherMs, false);
  REQUIRE(due.size() == 1);
  CHECK(due[0].detail == "50 times since 2023-11-14T22:13:20Z");
  CHECK(tries.Take(kStart + 3 * SignIns::kTogetherMs, false).empty());
}

TEST_CASE("a sign-in and a refusal of one address are two entries, and nothing is lost at the end") {
  SignIns tries;
  for (const bool accepted : {true, false, true}) {
    tries.Count("192.0.2.1", accepted, kStart);
  }
  CHECK(tries.Take(kStart, false).size() == 2);
  tries.Count("192.0.2.1", true, kStart);
  CHECK(tries.Take(kStart, false).empty());
  const auto rest = tries.Take(kStart, true);
  REQUIRE(rest.size() == 1);
  CHECK(rest[0].action == "sign_in");
}

TEST_CASE("a flood of addresses is counted together") {
  SignIns tries;
  for (size_t i = 0; i < 3 * SignIns::kAddressesMax; ++i) {
    tries.Count("a" + std::to_string(i), false, kStart);
  }
  const auto due = tries.Take(kStart, false);
  CHECK(due.size() == SignIns::kAddressesMax + 1);
}

}  // namespace
}  // namespace aurora::admin
