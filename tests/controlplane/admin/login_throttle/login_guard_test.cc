#include "controlplane/admin/login_throttle/login_guard.h"

#include "tests/support/test.h"

namespace aurora::logins {
namespace {

const Instant kStart = Instant::FromMicros(1'000'000'000);

TEST_CASE("the first mistakes cost nothing, then the wait doubles up to half a minute") {
  LoginGuard guard;
  Instant now = kStart;
  for (uint64_t i = 0; i < kFreeMistakes; ++i) {
    CHECK(guard.Wait(now, "a") == Duration());
    guard.OnWrong(now, "a");
  }
  CHECK(guard.Wait(now, "a") == Duration());
  for (const int64_t seconds : {1, 2, 4, 8, 16, 30, 30}) {
    guard.OnWrong(now, "a");
    CHECK(guard.Wait(now, "a") == Duration::Seconds(seconds));
    now = now + Duration::Seconds(seconds);
    CHECK(guard.Wait(now, "a") == Duration());
  }
}

TEST_CASE("an address waits for its own mistakes alone, and a right token clears it") {
  LoginGuard guard;
  for (uint64_t i = 0; i <= kFreeMistakes; ++i) {
    guard.OnWrong(kStart, "a");
  }
  CHECK(guard.Wait(kStart, "a") > Duration());
  CHECK(guard.Wait(kStart, "b") == Duration());
  guard.OnRight("a");
  CHECK(guard.Wait(kStart, "a") == Duration());
  CHECK(guard.tracked() == 0);
}

TEST_CASE("an address is told at its first mistake and then once a minute with the count") {
  LoginGuard guard;
  CHECK(guard.OnWrong(kStart, "a") == 1);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(1), "a") == 0);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(59), "a") == 0);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(60), "a") == 4);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(61), "a") == 0);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(61) + kForgetAfter + Duration::Millis(1), "a") == 1);
}

TEST_CASE("the mistake that first makes an address wait is told with the count") {
  LoginGuard guard;
  for (uint64_t i = 0; i < kFreeMistakes; ++i) {
    guard.OnWrong(kStart, "a");
  }
  CHECK(guard.OnWrong(kStart, "a") == kFreeMistakes + 1);
  CHECK(guard.OnWrong(kStart + kFirstWait, "a") == 0);
}

TEST_CASE("the memory is bounded, and the quietest address makes room") {
  LoginGuard guard;
  for (size_t i = 0; i < kAddressesMax + 10; ++i) {
    guard.OnWrong(kStart + Duration::Millis(static_cast<int64_t>(i)), std::to_string(i));
  }
  CHECK(guard.tracked() == kAddressesMax);
  CHECK(guard.OnWrong(kStart + Duration::Seconds(10), std::to_string(kAddressesMax + 9)) == 0);  // still known
  CHECK(guard.OnWrong(kStart + Duration::Seconds(10), "0") == 1);                                // forgotten
}

}  // namespace
}  // namespace aurora::logins
