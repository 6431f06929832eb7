#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {

TEST_CASE("a response without usage is logged as unread only on a route that is expected to report it") {
  for (const char* name : {":generateContent", ":streamGenerateContent", ":countTokens", ":embedContent",
                           ":batchEmbedContents", ":predict"}) {
    const std::string method = name;
    INFO(method);
    Harness h;
    h.AddProvider("google", model::ProviderType::kGemini, model::Dialect::kGemini, "", {"m"});
    h.Send(Post("/v1beta/models/m" + method, "{}"));
    h.Ready();
    CHECK(h.upstream.starts_with("POST /v1beta/models/m" + method + " HTTP/1.1\r\n"));
    h.Respond(Reply(200, "{}"));
    CHECK(h.exchange->record().status == 200);
    CHECK(h.exchange->record().unread == method.ends_with("enerateContent"));
  }
}

}  // namespace aurora::exchange
