// Requests besides the one to the provider: for files that a request names by address, and for each text of an
// embeddings request.
#include "dataplane/proxy/exchange/gate.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

const std::string kPng = "\x89PNG\r\n\x1a\n and more";
constexpr std::string_view kPngBase64 = "iVBORw0KGgogYW5kIG1vcmU=";

std::string AskAbout(std::string_view address, std::string_view model = "nova") {
  return R"({"model":")" + std::string(model) +
         R"(","messages":[{"role":"system","content":"S"},{"role":"user","content":[{"type":"image_url","image_url":)"
         R"({"url":")" +
         std::string(address) + R"("}}]}]})";
}

struct Served {
  int status = 200;
  std::string type = "application/json";
  std::string body = {};
  std::string pause = {};  // of a Retry-After header
};

// Runs calls as a driver does.
struct Calling : Harness {
  Calling() {
    on_drain = [this](const Outbox& box) {
      calls = box.ask != nullptr ? box.ask->calls.get() : calls;
      asked = box.ask != nullptr ? box.ask : asked;
    };
    AddProvider("bedrock", model::ProviderType::kBedrock, model::Dialect::kConverse, "",
                {"nova", "amazon.titan-embed-text-v2:0"});
    catalog->providers.back().resilience.max_retries = 0;
  }

  // Sends every request, and answers the last one of those at once first.
  void Serve(const std::function<Served(const steps::Call&)>& answer) {
    REQUIRE(calls != nullptr);
    steps::Calls& all = *std::exchange(calls, nullptr);
    std::vector<steps::Call> running;
    for (bool needed = true; needed;) {
      steps::Call call;
      while (running.size() < steps::Calls::kAtOnce && all.Next(call)) {
        requests.emplace_back(call.request);
        running.push_back(std::exchange(call, {}));
      }
      if (running.empty()) {
        break;
      }
      const steps::Call last = running.back();
      running.pop_back();
      const Served served = answer(last);
      http::Head reply;
      reply.status = served.status;
      reply.headers[0] = {"content-type", served.type, http::HeaderId::kContentType};
      reply.headers[1] = {"retry-after", served.pause, http::HeaderId::kRetryAfter};
      reply.header_count = served.pause.empty() ? 1 : 2;
      needed = all.OnReply(last.id, {.head = served.status == 0 ? nullptr : &reply,
                                     .body = served.body,
                                     .problem = served.status == 0 ? std::string_view("refused") : "",
                                     .connected = false});
    }
    exchange->Replied(200, "", out);
    Drain();
  }
  void ServePicture() {
    Serve([](const steps::Call&) { return Served{.type = "image/png", .body = kPng}; });
  }

  steps::Calls* calls = nullptr;
  std::shared_ptr<const steps::CallData> asked;
  std::vector<std::string> requests;
};

struct ShutGate final : Gate {
  GateLook Look() const override { return {false, 12, 1000}; }
};

}  // namespace

TEST_CASE("a picture that a request names by address reaches a provider that takes only bytes") {
  Calling h;
  h.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  CHECK(h.TakeLog().empty());
  h.ServePicture();
  CHECK(h.requests.at(0).starts_with("GET /b.png HTTP/1.1\r\nHost: a.test\r\n"));
  CHECK(h.requests.at(0).find("Authorization") == std::string::npos);
  CHECK(h.TakeLog() == "dial bedrock;");
  h.Ready();
  CHECK(Has(BodyOf(h.upstream), R"("image":{"format":"png","source":{"bytes":")" + std::string(kPngBase64)));
  // Another try does not fetch it again.
  Calling again;
  again.catalog->providers.back().resilience.max_retries = 1;
  again.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  again.ServePicture();
  again.Ready();
  again.Respond(Reply(500, "{}"));
  again.AdvanceToDeadline();
  again.Ready();
  CHECK(again.calls == nullptr);
  CHECK(Has(BodyOf(again.upstream), kPngBase64));
}

TEST_CASE("a picture that cannot be fetched is refused with the message that names it, or goes to who fetches it") {
  const auto missing = [](const steps::Call&) { return Served{.status = 404, .type = "text/html"}; };
  Calling h;
  h.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  h.Serve(missing);
  CHECK(h.client.starts_with("HTTP/1.1 400 "));
  CHECK(Has(h.client, "The file at https://a.test/b.png cannot be used: its server returned 404."));
  CHECK(Has(h.client, R"("param":"messages[1]")"));
  CHECK(h.TakeLog() == "done;");
  CHECK(h.exchange->record().outcome == model::Outcome::kClientError);
  Calling other;
  model::Alias alias;
  alias.name = "any";
  alias.targets = {{"bedrock/nova", 1, 0}, {"openai/gpt-4o", 1, 1}};
  other.catalog->aliases["any"] = alias;
  other.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png", "any")));
  other.Serve(missing);
  CHECK(other.TakeLog() == "dial openai;");
}

TEST_CASE("a picture that does not come in time is refused, and a client that leaves waits for none") {
  Calling late;
  late.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  late.AdvanceToDeadline();
  CHECK(late.asked->cancelled);
  CHECK(Has(late.client, "400 "));
  CHECK(Has(late.client, "the download timed out"));
  Calling left;
  left.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  left.ClientLeaves();
  CHECK(left.finishes == 1);
}

TEST_CASE("files are fetched only where the settings and the provider want it") {
  Calling off;
  off.context.options.fetches_files = false;
  off.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png")));
  CHECK(off.calls == nullptr);
  CHECK(Has(off.client, "This provider does not support file URLs"));
  Calling other;
  other.Send(Post("/v1/chat/completions", AskAbout("https://a.test/b.png", "claude")));
  CHECK(other.calls == nullptr);
  CHECK(other.TakeLog() == "dial anthropic;");
  Calling odd;
  odd.Send(Post("/v1/chat/completions", AskAbout("s3://a/b.png")));
  CHECK(odd.calls == nullptr);
  CHECK(Has(odd.client, "This provider does not support file URLs"));
}

TEST_CASE("a model that takes one text at a time embeds several, in order and with the sum of their tokens") {
  const std::string ask = R"({"model":"amazon.titan-embed-text-v2:0","input":["0","1","2","3","4","5"]})";
  Calling h;
  h.Send(Post("/v1/embeddings", ask));
  h.Serve([](const steps::Call& call) {
    CHECK(call.gated);
    const std::string text = BodyOf(call.request).substr(14, 1);  // of {"inputText":"0"}
    return Served{.body = R"({"embedding":[)" + text + R"(.5],"inputTextTokenCount":2})"};
  });
  REQUIRE(h.requests.size() == 6);
  CHECK(h.requests[0].starts_with("POST /model/amazon.titan-embed-text-v2%3A0/invoke HTTP/1.1\r\nHost: bedrock\r\n"));
  CHECK(Has(h.requests[5], "Authorization: Bearer up-bedrock\r\n"));
  CHECK(Has(h.client, "HTTP/1.1 200 "));
  const std::string body = BodyOf(h.client);
  for (const char text : {'0', '1', '2', '3', '4', '5'}) {
    CHECK(Has(body, std::string(R"("index":)") + text + R"(,"embedding":[)" + text + ".5]}"));
  }
  CHECK(Has(body, R"("usage":{"prompt_tokens":12,"total_tokens":12})"));
  CHECK(h.exchange->record().tokens.input == 12);
  CHECK(h.exchange->record().attempts == 1);
  CHECK(h.finishes == 1);
}

TEST_CASE("the error for one text is the error for all, and another provider may embed them instead") {
  const std::string ask = R"({"model":"amazon.titan-embed-text-v2:0","input":["0","1","2"]})";
  const auto busy = [](const steps::Call& call) {
    return Has(call.request, R"("1")") ? Served{.status = 429, .body = R"({"message":"slow down"})", .pause = "7"}
                                       : Served{.body = R"({"embedding":[1],"inputTextTokenCount":2})"};
  };
  Calling h;
  h.Send(Post("/v1/embeddings", ask));
  h.Serve(busy);
  CHECK(h.client.starts_with("HTTP/1.1 429 "));
  CHECK(Has(h.client, "Retry-After: 7\r\n"));
  CHECK(Has(h.client, R"("message":"slow down")"));
  CHECK(h.finishes == 1);
  Calling odd;
  odd.Send(Post("/v1/embeddings", ask));
  odd.Serve([](const steps::Call&) { return Served{.body = "{}"}; });
  CHECK(odd.client.starts_with("HTTP/1.1 502 "));
  Calling gone;
  gone.Send(Post("/v1/embeddings", ask));
  gone.Serve([](const steps::Call&) { return Served{.status = 0}; });
  CHECK(Has(gone.client, "Provider 'bedrock' cannot be reached: refused."));
  Calling other;
  other.catalog->providers.back().resilience.max_retries = 2;
  other.AddProvider("more", model::ProviderType::kOpenAi, model::Dialect::kOpenAi, "/v1", {"embed"});
  model::Alias alias;
  alias.name = "any";
  alias.targets = {{"bedrock/amazon.titan-embed-text-v2:0", 1, 0}, {"more/embed", 1, 1}};
  other.catalog->aliases["any"] = alias;
  other.Send(Post("/v1/embeddings", R"({"model":"any","input":["0","1","2"]})"));
  other.Serve(busy);
  CHECK(Has(other.TakeLog(), "dial more;"));
  other.Ready();
  CHECK(BodyOf(other.upstream) == R"({"model":"embed","input":["0","1","2"]})");
}

TEST_CASE("after an error no call for embeddings begins, and those that run are billed") {
  Calling h;
  h.Send(Post("/v1/embeddings", R"({"model":"amazon.titan-embed-text-v2:0","input":["0","1","2","3","4","5"]})"));
  CHECK(h.calls->at_once() == 4);
  h.Serve([](const steps::Call& call) {
    return call.id == 3 ? Served{.status = 400} : Served{.body = R"({"embedding":[1],"inputTextTokenCount":2})"};
  });
  CHECK(h.client.starts_with("HTTP/1.1 400 "));
  CHECK(h.requests.size() == 4);
  CHECK(h.exchange->record().tokens.input == 6);
}

TEST_CASE("a client that leaves pays for the calls for embeddings that have begun") {
  Calling h;
  h.Send(Post("/v1/embeddings", R"({"model":"amazon.titan-embed-text-v2:0","input":["0","12345678","2"]})"));
  steps::Call call;
  REQUIRE((h.calls->Next(call) && h.calls->Next(call)));
  http::Head head;
  head.status = 200;
  h.calls->OnReply(0, {.head = &head, .body = R"({"embedding":[1],"inputTextTokenCount":100})"});
  h.ClientLeaves();
  CHECK(h.exchange->record().tokens.input == 102);
}

TEST_CASE("a closed gate hands over an embeddings request before its first text is sent") {
  const ShutGate gate;
  Calling h;
  h.context.gate = &gate;
  bool handed = false;
  const auto watch = std::exchange(h.on_drain, {});
  h.on_drain = [&](const Outbox& box) { handed = handed || box.hand_over; };
  h.Send(Post("/v1/embeddings", R"({"model":"amazon.titan-embed-text-v2:0","input":["0","1"]})"));
  CHECK(handed);
  CHECK(h.calls == nullptr);
  CHECK(h.client.empty());
}

}  // namespace aurora::exchange
