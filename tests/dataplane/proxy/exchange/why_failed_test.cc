// What the request log is told of a provider's failure.
#include "tests/dataplane/proxy/exchange/harness.h"
#include "tests/support/test.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kQuoting =
    R"({"type":"error","error":{"type":"api_error","message":"Cannot parse Swordfish today"}})";

// With "/v1/messages" the answer is relayed, with "/v1/chat/completions" translated.
void AskClaudeAt(std::string_view path, Harness& h) {
  h.catalog->providers[1].resilience.max_retries = 0;
  h.Send(Post(path, R"({"model":"claude","stream":true,"messages":[{"role":"user","content":"Swordfish"}]})"));
  h.Ready();
}

TEST_CASE("a refusal is logged with the provider's sentence and without the prompt") {
  Harness h;
  AskClaudeAt(GENERATE("/v1/messages", "/v1/chat/completions"), h);
  h.Respond(Reply(400, kQuoting));
  CHECK(Has(h.client, "Swordfish"));
  CHECK(h.exchange->record().error.view() == "api_error: Cannot parse ... today");
}

TEST_CASE("a stream with an error event is logged as failed, without the prompt") {
  Harness h;
  AskClaudeAt(GENERATE("/v1/messages", "/v1/chat/completions"), h);
  const std::string before =
      GENERATE("",
               "event: message_start\ndata: {\"type\":\"message_start\",\"message\":{\"id\":\"m\"}}\n\n"
               "event: content_block_start\ndata: {\"type\":\"content_block_start\",\"index\":0,"
               "\"content_block\":{\"type\":\"text\",\"text\":\"Hi\"}}\n\n");
  h.Respond(std::string(kSseHead) + Chunk(before + "event: error\ndata: " + std::string(kQuoting) + "\n\n") +
            "0\r\n\r\n");
  CHECK(h.finishes == 1);
  CHECK(h.exchange->record().outcome == model::Outcome::kServerError);
  CHECK(h.exchange->record().error.view().starts_with("api_error: Cannot parse ..."));
}

TEST_CASE("a request that succeeds without stream_options has no error") {
  Harness h;
  h.Send(Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})"));
  h.Ready();
  h.Respond(Reply(400, R"({"error":{"code":"unknown_parameter","message":"stream_options"}})"));
  h.Ready();
  h.Respond(std::string(kSseHead) + Chunk("data: [DONE]\n\n") + "0\r\n\r\n");
  CHECK(h.exchange->record().outcome == model::Outcome::kSuccess);
  CHECK(h.exchange->record().error.view().empty());
}

}  // namespace
}  // namespace aurora::exchange
