// The token limit that follows from a server's report of a full context.
#include "dataplane/translate/translator/context_room.h"

#include "dataplane/translate/translator/correct.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

int64_t RoomFor(std::string_view error, int64_t limit = 32'000, size_t prompt_bytes = 0) {
  const std::string prompt(prompt_bytes, ' ');
  return RoomAfter(error, R"({"max_tokens":)" + std::to_string(limit) + R"(,"messages":")" + prompt + "\"}");
}

TEST_CASE("the room is what the error leaves of the context") {
  for (const std::string_view error : {
           // vLLM 0.8 and DeepSeek, OpenAI, OpenRouter, vLLM 0.11 and vLLM 0.19
           "This model's maximum context length is 32768 tokens. However, you requested 52000 tokens (20000 in the "
           "messages, 32000 in the completion).",
           "This model's maximum context length is 32768 tokens. However, you requested 52000 tokens (19000 in the "
           "messages, 1000 in the functions, and 32000 in the completion).",
           "This endpoint's maximum context length is 32768 tokens. However, you requested about 52000 tokens (15000 "
           "of text input, 5000 of tool input, 32000 in the output).",
           "'max_tokens' or 'max_completion_tokens' is too large: 32000. This model's maximum context length is 32768 "
           "tokens and your request has 20000 input tokens (32000 > 32768 - 20000).",
           "This model's maximum context length is 32768 tokens. However, you requested 32000 output tokens and your "
           "prompt contains 20000 input tokens, for a total of 52000 tokens.",
           // TGI and Anthropic, also as a proxy in Go writes them, and Cohere
           "`inputs` tokens + `max_new_tokens` must be <= 32768. Given: 20000 `inputs` tokens and 32000 "
           "`max_new_tokens`",
           R"(`inputs` tokens + `max_new_tokens` must be \u003c= 32768. Given: 20000 `inputs` tokens and 32000)",
           "input length and `max_tokens` exceed context limit: 20000 + 32000 > 32768, decrease input length",
           R"(input length and `max_tokens` exceed context limit: 20000 + 32000 \u003e 32768)",
           "too many tokens: total number of tokens (prompt and prediction) cannot exceed 32768 - received 52000.",
       }) {
    INFO(error);
    CHECK(RoomFor(error) == 12'768);
  }
  CHECK(RoomFor("Requested token count exceeds the model's maximum context length of 32768 tokens. You requested a "
                "total of 52000 tokens: 20000 tokens from the input messages and 32000 tokens") == 12'767);
}

TEST_CASE("a room of less than 4096 tokens is none") {
  CHECK(RoomFor("exceed context limit: 28672 + 32000 > 32768") == 4096);
  CHECK(RoomFor("exceed context limit: 28673 + 32000 > 32768") == 0);
}

TEST_CASE("an error about the prompt alone leads to no retry") {
  for (const std::string_view error : {
           "This model's maximum context length is 32768 tokens. However, your prompt contains at least 32769 input "
           "tokens, which exceeds this limit even without any output tokens.",
           "This model's maximum context length is 32768 tokens. However, your prompt contains 9000000 characters "
           "(more than 4194304 characters, which is the upper bound for 32768 input tokens).",
           "This model's maximum context length is 32768 tokens. However, your request has 40000 input tokens.",
           "This model's maximum context length is 32768 tokens. However, your messages resulted in 40000 tokens.",
           "The input (40000 tokens) is longer than the model's context length (32768 tokens).",
           "request (40000 tokens) exceeds the available context size (32768 tokens), try increasing it",
           "the prompt is longer than the context length currently available to the model",
           "prompt is too long: 213462 tokens > 200000 maximum",
       }) {
    INFO(error);
    CHECK(RoomFor(error) == 0);
  }
}

TEST_CASE("if the server has not counted the whole prompt, the limit follows an estimate and is at least halved") {
  for (const std::string_view error : {
           "This model's maximum context length is 32768 tokens. However, you requested 32000 output tokens and your "
           "prompt contains at least 769 input tokens, for a total of at least 32769 tokens.",
           "You passed 769 input tokens and requested 32000 output tokens. However, the model's context length is "
           "only 32768 tokens",
       }) {
    INFO(error);
    CHECK(RoomFor(error) == 16'000);
    CHECK(RoomFor(error, 32'000, 80'000) > kRoomMin);
    CHECK(RoomFor(error, 32'000, 80'000) < 12'768);
    CHECK(RoomFor(error, 32'000, 800'000) == kRoomMin);
    CHECK(RoomFor(error, kRoomMin) == 0);
  }
  CHECK(RoomFor("max_tokens=64000 cannot be greater than max_model_len=max_total_tokens=32768.", 64'000) == 32'000);
}

TEST_CASE("a thinking budget is lowered with the limit") {
  TranslatedRequest request;
  request.body = R"({"max_tokens":32000,"thinking":{"type":"enabled","budget_tokens":31999}})";
  const std::vector<Correction> corrections =
      Diagnose({A, request.body}, {}, R"({"error":{"message":"exceed context limit: 190000 + 32000 > 200000"}})");
  Correct({.protocol = A, .corrections = corrections}, request);
  CHECK(request.body == R"({"max_tokens":10000,"thinking":{"type":"enabled","budget_tokens":5000}})");
  CHECK(request.dropped == "max_tokens, thinking.budget_tokens");
}

}  // namespace
}  // namespace aurora::dialect
