#include "dataplane/translate/response_store/keep_step.h"
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::responses {
namespace {

using exchange::BodyOf;
using exchange::Has;
using exchange::Post;
using exchange::Reply;

const Instant kStart = Instant::FromMicros(1);

std::string Recalled(MemoryStore& store, std::string_view owner, std::string_view id, Instant now = kStart) {
  std::string items;
  return store.Recall(owner, id, now, items) ? items : "none";
}

TEST_CASE("a conversation is recalled from its beginning, by its own key, for an hour after its last turn") {
  MemoryStore store(10'000);
  store.Keep({"k", "a", "", "1", "2"}, kStart);
  const Instant later = kStart + kKept / 2;
  store.Keep({"k", "b", "a", "3", ""}, later);
  store.Keep({"k", "c", "b", "4", "5"}, later);
  CHECK(Recalled(store, "k", "c", kStart + kKept) == "1,2,3,4,5");
  CHECK(Recalled(store, "k", "a") == "1,2");
  CHECK(Recalled(store, "other", "c") == "none");
  CHECK(Recalled(store, "k", "d") == "none");
  CHECK(Recalled(store, "k", "c", later + kKept) == "none");
}

TEST_CASE("a full store forgets whole conversations from their end, the oldest first") {
  MemoryStore store(5000);
  const std::string text(700, 'x');
  for (const std::string id : {"a", "b", "c"}) {
    store.Keep({"k", id + "1", "", text, ""}, kStart);
    store.Keep({"k", id + "2", id + "1", text, ""}, kStart);
    CHECK(store.bytes() <= 5000);
  }
  CHECK(Recalled(store, "k", "a2") == "none");
  CHECK(Recalled(store, "k", "b2") != "none");
  CHECK(Recalled(store, "k", "c2") == text + "," + text);
  store.Keep({"k", "large", "", std::string(6000, 'x'), ""}, kStart);
  CHECK(Recalled(store, "k", "large") == "none");
  CHECK(Recalled(store, "k", "c2") != "none");
}

struct World {
  MemoryStore store{1 << 20};

  // Sends a request and Claude's answer to it. Gives what Claude was asked, or the refusal.
  std::string Ask(std::string_view body, bool stream = false, std::string_view key = "key-1") {
    exchange::Harness h;
    h.key.id = key;
    h.context.rng = Rng(++turns);
    Source source(store, h.context.now);
    h.context.steps = &source;
    h.Send(Post("/v1/responses", body));
    if (!h.client.empty()) {
      return BodyOf(h.client);
    }
    h.Ready();
    const std::string answer = "A" + std::to_string(turns);
    if (stream) {
      h.Respond(
          std::string(exchange::kSseHead) +
          exchange::Chunk("data: {\"type\":\"message_start\",\"message\":{}}\n\n"
                          "data: {\"type\":\"content_block_start\",\"index\":0,\"content_block\":{\"type\":\"text\","
                          "\"text\":\"" +
                          answer +
                          "\"}}\n\ndata: {\"type\":\"content_block_stop\",\"index\":0}\n\n"
                          "data: {\"type\":\"message_delta\",\"delta\":{\"stop_reason\":\"end_turn\"}}\n\n"
                          "data: {\"type\":\"message_stop\"}\n\n") +
          "0\r\n\r\n");
    } else {
      h.Respond(Reply(200, R"({"type":"message","content":[{"type":"text","text":")" + answer +
                               R"("}],"stop_reason":"end_turn","usage":{"input_tokens":3,"output_tokens":2}})"));
    }
    REQUIRE(h.finishes == 1);
    head = h.client.substr(0, h.client.find("\r\n\r\n"));
    text = BodyOf(h.client);
    id = After("resp_aurora_");
    item = After("msg_");
    const std::string sent = BodyOf(h.upstream);
    return sent.substr(sent.find(R"("messages":)"));
  }
  std::string After(std::string_view start) const {
    const size_t at = text.find(start);
    return at == std::string::npos ? std::string() : text.substr(at, text.find('"', at) - at);
  }

  uint64_t turns = 0;
  std::string head;  // of the client's answer
  std::string text;
  std::string id;
  std::string item;
};

TEST_CASE("a client continues a translated answer by its id, whole or streamed") {
  for (const bool stream : {false, true}) {
    World w;
    const std::string tail = stream ? R"(,"stream":true})" : "}";
    w.Ask(R"({"model":"claude","store":true,"input":"Q1")" + tail, stream);
    CHECK_FALSE(Has(w.head, "x-aurora-dropped"));
    CHECK(Has(w.text, R"("previous_response_id":null,"store":true)"));
    const std::string first = w.id;
    const std::string second = w.Ask(R"({"model":"claude","input":[{"role":"user","content":"Q2"}],)"
                                     R"("previous_response_id":")" +
                                         first + "\"" + tail,
                                     stream);
    CHECK(
        second.starts_with(R"("messages":[{"role":"user","content":[{"type":"text","text":"Q1"}]},{"role":"assistant",)"
                           R"("content":[{"type":"text","text":"A1"}]},{"role":"user","content":[{"type":"text",)"
                           R"("text":"Q2"}]}])"));
    CHECK(Has(w.text, R"("previous_response_id":")" + first + R"(","store":true)"));
    CHECK(Has(w.Ask(R"({"model":"claude","input":"Q3","previous_response_id":")" + w.id + "\"" + tail, stream),
              R"("text":"A2"}]},{"role":"user","content":[{"type":"text","text":"Q3"}]})"));
  }
}

TEST_CASE("a reference to an item of an answer becomes that item") {
  World w;
  w.Ask(R"({"model":"claude","input":"Q1"})");
  CHECK(Has(w.Ask(R"({"model":"claude","input":[{"role":"user","content":"Q1"},{"type":"item_reference","id":")" +
                  w.item + R"("},{"role":"user","content":"Q2"}]})"),
            R"({"role":"assistant","content":[{"type":"text","text":"A1"}]})"));
}

TEST_CASE("references cannot repeat a stored item out of proportion to the request") {
  World w;
  const std::string item = R"({"id":"msg_big_0","role":"assistant","content":")" + std::string(100'000, 'x') + "\"}";
  w.store.Keep({"key-1", "resp_aurora_big", "", "", item}, exchange::Harness().context.now);
  const auto referring = [](int times) {
    std::string body = R"({"model":"claude","input":[)";
    for (int i = 0; i < times; ++i) {
      body += R"({"id":"msg_big_0"},)";
    }
    return body + R"({"role":"user","content":"Q"}]})";
  };
  CHECK(w.Ask(referring(2)).size() > 200'000);
  CHECK(Has(w.Ask(referring(1000)).substr(0, 1000), R"("code":"translation_too_large")"));
}

TEST_CASE("what the node does not have is refused by name") {
  World w;
  w.Ask(R"({"model":"claude","input":"Q1","store":false})");
  CHECK(Has(w.text, R"("store":false)"));
  const std::string body = R"({"model":"claude","input":"Q2","previous_response_id":")" + w.id + "\"}";
  CHECK(Has(w.Ask(body), R"("param":"previous_response_id")"));
  w.Ask(R"({"model":"claude","input":"Q1"})");
  const std::string next = R"({"model":"claude","input":"Q2","previous_response_id":")" + w.id + "\"}";
  CHECK(Has(w.Ask(next, false, "another"), R"("code":"previous_response_not_found")"));
  CHECK(Has(w.Ask(R"({"model":"claude","input":"Q2","previous_response_id":"resp_openai"})"),
            R"("param":"previous_response_id")"));
}

TEST_CASE("the ids of a provider with the Responses API lead back to it") {
  MemoryStore store(1 << 20);
  exchange::Harness h;
  Source source(store, h.context.now);
  h.context.steps = &source;
  const std::string body = R"({"model":"gpt-4o","input":"Q2","previous_response_id":"resp_1"})";
  h.Send(Post("/v1/responses", body));
  h.Ready();
  CHECK(BodyOf(h.upstream) == body);
  h.Respond(Reply(200, R"({"id":"resp_2","object":"response","output":[]})"));
  CHECK(BodyOf(h.client) == R"({"id":"resp_2","object":"response","output":[]})");
  CHECK(store.bytes() == 0);
}

}  // namespace
}  // namespace aurora::responses
