#include "dataplane/http/headers/cors.h"

#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kApp = "https://app.example.com";

std::string From(std::string_view origin) {
  return "Origin: " + std::string(origin) + "\r\n";
}

std::string Preflight(std::string_view origin) {
  return "OPTIONS /v1/chat/completions HTTP/1.1\r\nHost: gw\r\n" + From(origin) +
         "Access-Control-Request-Method: POST\r\nAccess-Control-Request-Headers: authorization,x-stainless-os\r\n\r\n";
}

struct Page : Harness {
  explicit Page(const std::vector<std::string>& origins) {
    if (!origins.empty()) {
      context.options.cors = std::make_shared<const heads::Cors>(origins);
    }
  }
  int Status() const { return std::stoi(client.substr(9, 3)); }
};

TEST_CASE("a preflight is answered without a key, with what the page may send") {
  Page page({"https://other.example.com", std::string(kApp)});
  page.Send(Preflight(kApp));
  CHECK(page.Status() == 204);
  CHECK(Has(page.client, "\r\nAccess-Control-Allow-Origin: https://app.example.com\r\nVary: Origin\r\n"));
  CHECK(Has(page.client, "\r\nAccess-Control-Allow-Methods: GET, HEAD, POST, PUT, PATCH, DELETE\r\n"));
  CHECK(Has(page.client, "\r\nAccess-Control-Allow-Headers: authorization,x-stainless-os\r\n"));
  CHECK_FALSE(Has(page.client, "Content-Length"));
  CHECK(page.finishes == 1);
  CHECK_FALSE(page.exchange->record().metered);
}

TEST_CASE("an answer tells an allowed page that it may read it, and which headers it sees") {
  for (const char* origin : {"*", kApp.data()}) {
    INFO(origin);
    Page page({origin});
    page.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o"})", From(kApp)));
    page.Ready();
    page.Respond(
        Reply(200, "{}", "Access-Control-Allow-Origin: https://provider.example\r\nx-ratelimit-limit-requests: 9\r\n"));
    CHECK(page.Status() == 200);
    CHECK(Has(page.client, "\r\nAccess-Control-Allow-Origin: " + std::string(origin) + "\r\n"));
    CHECK_FALSE(Has(page.client, "provider.example"));
    CHECK(Has(page.client, "\r\nAccess-Control-Expose-Headers: x-request-id, retry-after, "));
    CHECK(Has(page.client, ", x-ratelimit-limit-requests, "));
    CHECK_FALSE(Has(page.upstream, "Origin"));
  }
}

TEST_CASE("errors and streams that this node begins can be read by the page too") {
  Page refused({"*"});
  refused.Send("GET /v1/models HTTP/1.1\r\nHost: gw\r\n" + From(kApp) + "\r\n");
  CHECK(refused.Status() == 401);
  CHECK(Has(refused.client, "\r\nAccess-Control-Allow-Origin: *\r\n"));
  Page silent({"*"});
  silent.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})", From(kApp)));
  silent.Ready();
  silent.AdvanceToDeadline();
  CHECK(silent.Status() == 200);
  CHECK(Has(silent.client, "\r\nAccess-Control-Allow-Origin: *\r\n"));
}

TEST_CASE("a page of another origin gets no header, and neither does anybody while the setting is off") {
  for (const char* origin :
       {"https://evil.example.com", "http://app.example.com", "https://app.example.com:8443", "null"}) {
    INFO(origin);
    Page page({std::string(kApp)});
    page.Send(Preflight(origin));
    CHECK(page.Status() == 204);
    CHECK_FALSE(Has(page.client, "Access-Control"));
    Page answered({std::string(kApp)});
    answered.Send(Get("/v1/models", From(origin)));
    CHECK(answered.Status() == 200);
    CHECK_FALSE(Has(answered.client, "Access-Control"));
  }
  Page off({});
  off.Send(Preflight(kApp));
  CHECK(off.Status() == 405);
  CHECK_FALSE(Has(off.client, "Access-Control"));
  Page program({"*"});  // a client that is no browser sends no origin
  program.Send(Get("/v1/models"));
  CHECK(program.Status() == 200);
  CHECK_FALSE(Has(program.client, "Access-Control"));
}

}  // namespace
}  // namespace aurora::exchange
