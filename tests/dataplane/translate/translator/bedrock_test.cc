// Bedrock's Converse as a provider.
#include "dataplane/http/payload/frame.h"
#include "dataplane/translate/ir/thinking.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

uint32_t Checksum(std::string_view bytes) {
  uint32_t crc = 0xffffffff;
  for (const char c : bytes) {
    crc ^= static_cast<uint8_t>(c);
    for (int bit = 0; bit < 8; ++bit) {
      crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0xedb88320u : 0u);
    }
  }
  return ~crc;
}

std::string Number(size_t value, int bytes = 4) {
  std::string out;
  while (bytes-- > 0) {
    out += static_cast<char>((value >> (8 * bytes)) & 0xff);
  }
  return out;
}

std::string FrameOf(std::string_view type, std::string_view payload, bool exception = false) {
  std::string headers;
  for (const auto& [name, value] :
       {std::pair<std::string_view, std::string_view>(":message-type", exception ? "exception" : "event"),
        std::pair<std::string_view, std::string_view>(exception ? ":exception-type" : ":event-type", type)}) {
    headers += Number(name.size(), 1) + std::string(name) + "\x07" + Number(value.size(), 2) + std::string(value);
  }
  std::string frame = Number(16 + headers.size() + payload.size()) + Number(headers.size());
  frame += Number(Checksum(frame)) + headers + std::string(payload);
  return frame + Number(Checksum(frame));
}

std::string Read(Exchange& exchange, const std::vector<std::string>& frames) {
  exchange.sent.plan.stream = exchange.sent.plan.stream_usage = true;
  AnswerTranslator translator = exchange.Translator();
  std::string out;
  for (const std::string& frame : frames) {
    CHECK(llm::FrameBytes(frame) == frame.size());
    exchange.state = translator.ReadEvent(exchange.workspace, frame, out);
  }
  exchange.state = translator.End(exchange.workspace, out);
  exchange.failure = translator.failure();
  return Exchange::WithoutId(out);
}

TEST_CASE("a written frame reads as it was written, and its checksums are those of the format", "[dialect]") {
  std::string out = "before";
  const size_t begin = llm::BeginFrame("contentBlockDelta", false, out);
  out += R"({"delta":{"text":"Hello"}})";
  llm::EndFrame(begin, out);
  const std::string_view bytes = std::string_view(out).substr(6);
  CHECK(llm::FrameBytes(bytes) == bytes.size());
  const llm::Frame frame = llm::ReadFrame(bytes);
  CHECK(frame.valid);
  CHECK_FALSE(frame.exception);
  CHECK(frame.type == "contentBlockDelta");
  CHECK(frame.payload == R"({"delta":{"text":"Hello"}})");
  CHECK(std::string(bytes.substr(8, 4)) == Number(Checksum(bytes.substr(0, 8))));
  CHECK(std::string(bytes.substr(bytes.size() - 4)) == Number(Checksum(bytes.substr(0, bytes.size() - 4))));
  std::string failed;
  llm::EndFrame(llm::BeginFrame("throttlingException", true, failed), failed);
  CHECK(llm::ReadFrame(failed).exception);
}

TEST_CASE("a Chat request becomes a Converse request", "[dialect]") {
  Exchange exchange(C, B, "anthropic.claude-sonnet-4-5-v1:0", "bedrock");
  CHECK(exchange.Ask(R"({"messages":[{"role":"system","content":"S"},{"role":"assistant","content":"A"},)"
                     R"({"role":"user","content":[{"type":"file","file":{"filename":"a_b.c.pdf","file_data":)"
                     R"("data:application/pdf;base64,JVBERi0="}}]}],"max_tokens":9,"stream":true,)"
                     R"("tools":[{"type":"function","function":{"name":"f"}}],"tool_choice":"required"})") ==
        R"({"system":[{"text":"S"}],"messages":[{"role":"user","content":[{"text":"Continue."}]},)"
        R"({"role":"assistant","content":[{"text":"A"}]},{"role":"user","content":[{"document":{"format":"pdf",)"
        R"("name":"a b c pdf","source":{"bytes":"JVBERi0="}}},{"text":"See the document."}]}],)"
        R"("inferenceConfig":{"maxTokens":9},"toolConfig":{"tools":[{"toolSpec":{"name":"f","description":"f",)"
        R"("inputSchema":{"json":{"type":"object","properties":{}}}}}],"toolChoice":{"any":{}}}})");
  CHECK(exchange.sent.operation == "/model/anthropic.claude-sonnet-4-5-v1%3A0/converse-stream");
}

TEST_CASE("old calls become text when a Converse request has no tools to call", "[dialect]") {
  const std::string_view history =
      R"({"messages":[{"role":"user","content":"Hi"},{"role":"assistant","tool_calls":[{"id":"c","function":)"
      R"({"name":"f","arguments":"{\"a\":1}"}}]},{"role":"tool","tool_call_id":"c","content":"1"}])";
  const std::string_view text = R"({"role":"assistant","content":[{"text":"[Called f with {\"a\":1}]"}]},)"
                                R"({"role":"user","content":[{"text":"1"}]})";
  Exchange exchange(C, B, "amazon.nova-pro-v1:0", "bedrock");
  CHECK(exchange.Ask(std::string(history) + "}").find(text) != std::string::npos);
  const std::string none = exchange.Ask(
      std::string(history) + R"(,"tools":[{"type":"function","function":{"name":"f"}}],"tool_choice":"none"})");
  CHECK(none.find(text) != std::string::npos);
  CHECK(none.find("toolConfig") == std::string::npos);
}

const std::vector<std::string> kFrames = {
    FrameOf("messageStart", R"({"role":"assistant"})"),
    FrameOf("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"reasoningContent":{"text":"Hm"}}})"),
    FrameOf("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"reasoningContent":{"signature":"Eq"}}})"),
    FrameOf("contentBlockDelta", R"({"contentBlockIndex":0,"delta":{"reasoningContent":{"signature":"Qx"}}})"),
    FrameOf("contentBlockStop", R"({"contentBlockIndex":0})"),
    FrameOf("contentBlockStart", R"({"contentBlockIndex":1,"start":{"toolUse":{"toolUseId":"t","name":"f"}}})"),
    FrameOf("contentBlockDelta", R"({"contentBlockIndex":1,"delta":{"toolUse":{"input":"{}"}}})"),
    FrameOf("contentBlockStop", R"({"contentBlockIndex":1})"),
    FrameOf("messageStop", R"({"stopReason":"tool_use"})"),
    FrameOf("metadata", R"({"usage":{"inputTokens":10,"outputTokens":5,"cacheReadInputTokens":1000}})")};

TEST_CASE("usage that follows the end of a Converse answer reaches the client", "[dialect]") {
  Exchange exchange(C, B, "anthropic.claude-sonnet-4-5-v1:0", "bedrock");
  const std::string stream = Read(exchange, kFrames);
  CHECK(stream.find(R"("usage":{"prompt_tokens":1010,"completion_tokens":5,)") != std::string::npos);
  CHECK(stream.ends_with("data: [DONE]\n\n"));
}

TEST_CASE("a signature that Converse sends in pieces reaches the client whole", "[dialect]") {
  Exchange exchange(A, B, "anthropic.claude-sonnet-4-5-v1:0", "bedrock");
  const std::string stream = Read(exchange, kFrames);
  CHECK(stream.find(R"("signature_delta","signature":")" + WrapThinking("bedrock", "EqQx", false, {}) + "\"") !=
        std::string::npos);
}

TEST_CASE("a damaged frame and an exception are errors", "[dialect]") {
  Exchange exchange(C, B, "amazon.nova-pro-v1:0", "bedrock");
  for (size_t at = 0; at < kFrames[1].size(); ++at) {
    std::string damaged = kFrames[1];
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    CHECK_FALSE(llm::ReadFrame(damaged).valid);
    CHECK_FALSE(llm::ReadFrame(std::string_view(kFrames[1]).substr(0, at)).valid);
  }
  const std::string stream =
      Read(exchange, {kFrames[0], FrameOf("throttlingException", R"({"message":"Slow"})", true)});
  CHECK(stream.ends_with(
      R"(data: {"error":{"message":"Slow","type":"rate_limit_error","param":null,"code":"rate_limit_exceeded"}})"
      "\n\n"));
}

TEST_CASE("a whole Converse answer and its errors reach a Responses client", "[dialect]") {
  Exchange exchange(R, B, "amazon.nova-pro-v1:0", "bedrock");
  CHECK(exchange
            .Whole(R"({"output":{"message":{"role":"assistant","content":[{"text":"Hi"}]}},"stopReason":"end_turn",)"
                   R"("usage":{"inputTokens":1,"outputTokens":2,"totalTokens":3}})")
            .find(R"("text":"Hi")") != std::string::npos);
  exchange.Whole(R"({"__type":"com.amazon.coral#ThrottlingException","message":"Slow"})", 400);
  CHECK(exchange.status == 429);
}

}  // namespace
}  // namespace aurora::dialect
