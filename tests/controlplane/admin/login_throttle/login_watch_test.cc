#include "controlplane/admin/login_throttle/login_watch.h"

#include "tests/support/test.h"

namespace aurora::logins {
namespace {

const Instant kBegin = Instant::FromMicros(1'000'000'000);

TEST_CASE("the source is the address without its port, and the network of an IPv6 address") {
  CHECK(SourceOf("192.0.2.1") == "192.0.2.1");
  CHECK(SourceOf("ipv4:192.0.2.1:50000") == "192.0.2.1");
  CHECK(SourceOf("ipv6:%5B2001:db8:1:2:3:4:5:6%5D:50000") == "2001:db8:1:2::/64");
  CHECK(SourceOf("2001:db8:1:2:ffff::1") == "2001:db8:1:2::/64");
  CHECK(SourceOf("ipv6:[::ffff:192.0.2.1]:50000") == "192.0.2.1");
  CHECK(SourceOf("") == "");
}

TEST_CASE("no token of a waiting address is looked at, the right one neither; others are not held up") {
  const admin::TokenCheck token(crypto::Secret("right"));
  LoginWatch watch;
  for (uint64_t i = 0; i <= kFreeMistakes; ++i) {
    CHECK(absl::IsUnauthenticated(watch.Check(kBegin, token, "Bearer wrong", "192.0.2.1")));
  }
  const absl::Status held = watch.Check(kBegin, token, "Bearer right", "ipv4:192.0.2.1:7");
  CHECK(absl::IsResourceExhausted(held));
  CHECK(RetryAfter(held) == 1);
  CHECK(watch.Check(kBegin, token, "Bearer right", "192.0.2.2").ok());
  CHECK(watch.Check(kBegin + Duration::Seconds(1), token, "Bearer right", "192.0.2.1").ok());
  CHECK(absl::IsUnauthenticated(watch.Check(kBegin + Duration::Seconds(1), token, "Bearer wrong", "192.0.2.1")));
}

TEST_CASE("a request without a token is no guess") {
  const admin::TokenCheck token(crypto::Secret("right"));
  LoginWatch watch;
  for (uint64_t i = 0; i <= 2 * kFreeMistakes; ++i) {
    CHECK(absl::IsUnauthenticated(watch.Check(kBegin, token, "", "192.0.2.1")));
  }
  CHECK(watch.Check(kBegin, token, "Bearer right", "192.0.2.1").ok());
  CHECK(RetryAfter(absl::OkStatus()) == 0);
}

}  // namespace
}  // namespace aurora::logins
