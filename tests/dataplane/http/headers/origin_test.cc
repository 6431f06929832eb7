#include "dataplane/http/headers/origin.h"

#include <initializer_list>

#include "tests/support/test.h"

namespace aurora::heads {
namespace {

std::string OriginWith(std::initializer_list<std::pair<std::string_view, std::string_view>> lines, bool tls = false) {
  http::Head head;
  head.headers[head.header_count++] = {"Host", "node:8080", http::HeaderId::kHost};
  for (const auto& [name, value] : lines) {
    head.headers[head.header_count++] = {name, value, http::HeaderId::kOther};
  }
  return OriginOf(head, tls);
}

TEST_CASE("the origin is the one that the first proxy has seen") {
  CHECK(OriginWith({}) == "http://node:8080");
  CHECK(OriginWith({}, /*tls=*/true) == "https://node:8080");
  CHECK(OriginWith({{"X-Forwarded-Proto", "https, http"}, {"X-Forwarded-Host", "a.test, b"}}) == "https://a.test");
  CHECK(OriginWith({{"Forwarded", R"(for=x; Proto=https;host="a.test:1", host=b)"}}) == "https://a.test:1");
  CHECK(OriginWith({{"X-Forwarded-Host", "[::1]"}, {"X-Forwarded-Port", "81"}}) == "http://[::1]:81");
  CHECK(OriginWith({{"X-Forwarded-Prefix", "/ai/"}, {"X-Forwarded-Port", "81"}}) == "http://node:8080/ai");
}

}  // namespace
}  // namespace aurora::heads
