// Several requests to other servers for one exchange, over real sockets: files that a request names by address, and the
// texts of an embeddings request.
#include <atomic>
#include <mutex>
#include <string>

#include "dataplane/server/upstream/outbound_proxy.h"
#include "tests/dataplane/server/downstream/harness.h"
#include "tests/support/test.h"

namespace aurora::server::testing {
namespace {

constexpr std::string_view kConverseAnswer =
    R"({"output":{"message":{"role":"assistant","content":[{"text":"A cat."}]}},"stopReason":"end_turn",)"
    R"("usage":{"inputTokens":3,"outputTokens":2,"totalTokens":5}})";

std::string Ask(std::string_view path, std::string_view body) {
  return "POST " + std::string(path) + " HTTP/1.1\r\nHost: gateway\r\nAuthorization: Bearer " + std::string(kKey) +
         "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" +
         std::string(body);
}

std::string AskAbout(const std::vector<std::string>& addresses) {
  std::string parts = R"({"type":"text","text":"What is it?"})";
  for (const std::string& address : addresses) {
    parts += R"(,{"type":"image_url","image_url":{"url":")" + address + R"("}})";
  }
  return Ask("/v1/chat/completions", R"({"model":"m","messages":[{"role":"user","content":[)" + parts + "]}]}");
}

// Keeps what it is asked, and answers every request in the same way.
struct Listener {
  explicit Listener(std::function<std::string(const Socket::Message&)> answer)
      : provider([this, answer = std::move(answer)](Socket& socket, int) {
          for (;;) {
            const Socket::Message request = socket.ReadRequest();
            if (request.first_line.empty()) {
              return;
            }
            {
              const std::lock_guard lock(mutex);
              asked.push_back(request);
            }
            if (!socket.Send(answer(request))) {
              return;
            }
          }
        }) {}
  std::string address(std::string_view path) const {
    return "http://127.0.0.1:" + std::to_string(provider.port()) + std::string(path);
  }
  std::vector<Socket::Message> seen() {
    const std::lock_guard lock(mutex);
    return asked;
  }

  std::mutex mutex;
  std::vector<Socket::Message> asked;  // guarded by mutex
  Provider provider;
};

std::string Picture(const Socket::Message& request) {
  if (request.first_line.starts_with("/moved")) {
    return "HTTP/1.1 302 Found\r\nLocation: /b.png\r\nContent-Length: 0\r\n\r\n";
  }
  return "HTTP/1.1 200 OK\r\nContent-Type: image/png\r\nContent-Length: 8\r\n\r\n\x89PNG\r\n\x1a\n";
}

GatewayOptions Options(bool private_files) {
  GatewayOptions options;
  options.bedrock = true;
  options.server.exchange.public_files_only = !private_files;
  return options;
}

TEST_CASE("pictures are fetched from where clients may choose them, and reach the provider as bytes") {
  Listener files(Picture);
  Listener model([](const Socket::Message&) { return Response(kConverseAnswer); });
  Gateway gateway(model.provider.port(), Options(true));
  Socket client = Socket::Connect(gateway.port());
  std::vector<std::string> addresses{files.address("/moved")};
  for (int i = 0; i < 6; ++i) {
    addresses.push_back(files.address("/" + std::to_string(i)));
  }
  REQUIRE(client.Send(AskAbout(addresses)));
  const Socket::Message answer = client.ReadResponse();
  CHECK(answer.status == 200);
  CHECK(answer.body.find("A cat.") != std::string::npos);
  CHECK(files.seen().size() == 8);
  for (const Socket::Message& request : files.seen()) {
    CHECK(request.head.find("Authorization") == std::string::npos);
  }
  REQUIRE(model.seen().size() == 1);
  const std::string body = model.seen()[0].body;
  size_t pictures = 0;
  for (size_t at = body.find("iVBORw0KGgo="); at != std::string::npos; at = body.find("iVBORw0KGgo=", at + 1)) {
    ++pictures;
  }
  CHECK(pictures == 7);
  gateway.Stop();
}

TEST_CASE("a client cannot choose a private address by itself, and nothing arrives there") {
  Listener files(Picture);
  Listener model([](const Socket::Message&) { return Response(kConverseAnswer); });
  Gateway gateway(model.provider.port(), Options(false));
  Socket client = Socket::Connect(gateway.port());
  const std::string port = std::to_string(files.provider.port());
  for (const std::string& host : {std::string("127.0.0.1"), std::string("localhost"), std::string("[::ffff:127.0.0.1]"),
                                  std::string("2130706433")}) {
    INFO(host);
    REQUIRE(client.Send(AskAbout({"http://" + host + ":" + port + "/b.png"})));
    const Socket::Message answer = client.ReadResponse();
    CHECK(answer.status == 400);
    CHECK(answer.body.find(R"("param":"messages[0]")") != std::string::npos);
    CHECK(answer.body.find("a private address, and server.fetch_files allows none") != std::string::npos);
  }
  CHECK(files.provider.connections() == 0);
  CHECK(model.provider.connections() == 0);
  gateway.Stop();
}

TEST_CASE("an outbound proxy is asked only for files whose address this node would use itself") {
  Listener proxy(Picture);
  Listener model([](const Socket::Message&) { return Response(kConverseAnswer); });
  const std::string address = "http://2130706433/b.png";  // 127.0.0.1, which by that name is not reached directly
  for (const bool private_files : {false, true}) {
    GatewayOptions options = Options(private_files);
    options.server.proxy = std::make_shared<const upstream::OutboundProxy>(
        *upstream::OutboundProxy::Create({.https_proxy = "", .http_proxy = proxy.address(""), .no_proxy = ""}));
    Gateway gateway(model.provider.port(), options);
    Socket client = Socket::Connect(gateway.port());
    REQUIRE(client.Send(AskAbout({address})));
    CHECK(client.ReadResponse().status == (private_files ? 200 : 400));
    CHECK(proxy.provider.connections() == (private_files ? 1 : 0));
    gateway.Stop();
  }
}

TEST_CASE("a client that leaves takes the fetching with it") {
  std::atomic<bool> asked{false};
  std::atomic<bool> dropped{false};
  Provider files([&](Socket& socket, int) {
    (void)socket.ReadRequest();
    asked = true;
    dropped = socket.AtEnd();
  });
  Provider model(Provider::Always(std::string(kConverseAnswer)));
  Gateway gateway(model.port(), Options(true));
  {
    Socket client = Socket::Connect(gateway.port());
    REQUIRE(client.Send(AskAbout({"http://127.0.0.1:" + std::to_string(files.port()) + "/b.png"})));
    REQUIRE(Eventually([&] { return asked.load(); }));
  }
  CHECK(Eventually([&] { return dropped.load(); }));
  CHECK(model.connections() == 0);
  gateway.Stop();
}

TEST_CASE("texts for a model that takes one at a time share a few connections, and come back in order") {
  Listener model([](const Socket::Message& request) {
    const std::string number = request.body.substr(14, 2);  // of {"inputText":"10"}
    return Response(R"({"embedding":[)" + number + R"(],"inputTextTokenCount":1})");
  });
  Gateway gateway(model.provider.port(), Options(false));
  Socket client = Socket::Connect(gateway.port());
  std::string texts;
  std::string expected;
  for (int i = 10; i < 40; ++i) {
    texts += (i == 10 ? "\"" : ",\"") + std::to_string(i) + "\"";
    expected += std::string(i == 10 ? "" : ",") + R"({"object":"embedding","index":)" + std::to_string(i - 10) +
                R"(,"embedding":[)" + std::to_string(i) + "]}";
  }
  REQUIRE(client.Send(Ask("/v1/embeddings", R"({"model":"m","input":[)" + texts + "]}")));
  const Socket::Message answer = client.ReadResponse();
  CHECK(answer.status == 200);
  CHECK(answer.body.find("\"data\":[" + expected + "]") != std::string::npos);
  CHECK(answer.body.find(R"("prompt_tokens":30)") != std::string::npos);
  CHECK(model.seen().size() == 30);
  CHECK(model.provider.connections() <= static_cast<int>(steps::Calls::kAtOnce));
  REQUIRE(Eventually([&] { return gateway.Records().size() == 1; }));  // the record follows the answer
  CHECK(gateway.Records()[0].tokens.input == 30);
  gateway.Stop();
}

}  // namespace
}  // namespace aurora::server::testing
