#include "dataplane/http/payload/conversation.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "dataplane/http/payload/json_parser.h"
#include "tests/support/test.h"

namespace aurora::llm {
namespace {

uint64_t Of(std::string body, std::string_view person = "", std::string_view session = "") {
  const size_t size = body.size();
  body.append(kJsonPadding, '"');
  return ConversationOf(std::string_view(body).substr(0, size), person, session);
}

const std::string kLong(kCachedBytesMin, 'x');

TEST_CASE("all turns of a conversation have one number, and another conversation has another", "[conversation]") {
  const std::string first = R"({"role":"user","content":"Hi )" + kLong + "\"}";
  const uint64_t number = Of(R"({"model":"m","messages":[)" + first + "]}");
  CHECK(number != 0);
  // A later turn, with another system text, and with the parts that a client has marked for the cache.
  CHECK(Of(R"({"tools":[{"a":"]}"}],"messages":[{"role":"system","content":"12:01"},{"role":"developer"},)" + first +
           R"(,{"role":"assistant","content":"Yes?"},{"role":"user","content":"Go"}]})") == number);
  CHECK(Of(R"({"system":"S","messages":[{"role":"user","content":[{"type":"text","text":"Hi )" + kLong +
           R"(","cache_control":{"type":"ephemeral","ttl":"1h"}}]}]})") == number);
  CHECK(Of(R"({"contents": [ {"role": "user", "parts": [{"text": "Hi )" + kLong + R"("}]}]})") == number);
  CHECK(Of(R"({"input":"Hi )" + kLong + "\"}") == number);
  CHECK(Of(R"({"messages":[{"role":"user","content":"Ho )" + kLong + "\"}]}") != number);
}

TEST_CASE("what is too short for a prompt cache, or no conversation, has no number", "[conversation]") {
  CHECK(Of(R"({"messages":[{"role":"user","content":"Hi"}]})") == 0);
  CHECK(Of(R"({"prompt":")" + kLong + "\"}") == 0);
  CHECK(Of("[\"" + kLong + "\"]") == 0);
}

TEST_CASE("a short conversation with encrypted reasoning has a number from its first turn on", "[conversation]") {
  const uint64_t number = Of(R"({"include":["reasoning.encrypted_content"],"input":"Hi"})");
  CHECK(number != 0);
  CHECK(Of(R"({"input":[{"role":"user","content":"Hi"},{"type":"reasoning","encrypted_content":"gA"}]})") == number);
  for (const std::string sign : {R"("tools":[])", R"("reasoning_effort":"low")", R"("store":false)"}) {
    CHECK(Of(R"({"messages":[{"role":"user","content":"Hi"}],)" + sign + "}") == number);
  }
}

TEST_CASE("conversations with one preamble differ by what follows it, by person or by session", "[conversation]") {
  const std::string start = R"({"input":[{"role":"user","content":")" + std::string(30'000, 'x') +
                            GENERATE(as<std::string>(), "", R"("},{"role":"user","content":")");
  const std::string turn = start + "Fix it.\"}]}";
  CHECK(Of(turn) == Of(start + R"(Fix it."},{"type":"reasoning"},{"role":"user","content":"Go on."}]})"));
  CHECK(Of(turn) != Of(start + "Test it.\"}]}"));
  CHECK(Of(turn, "/a") != Of(turn, "/b"));
  CHECK(Of(turn, "", "1") != Of(turn, "", "2"));
}

TEST_CASE("a damaged body ends the search", "[conversation]") {
  for (const std::string body : {"{\"messages\":[{\"role\":\"", "{\"messages\":[{", "{\"messages\":", "{\"a\":\""}) {
    Of(body + kLong);
  }
  CHECK(Of(std::string(kCachedBytesMin, ' ')) == 0);
}

model::PromptHashes HashesOf(std::string body, uint64_t key = 1) {
  const size_t size = body.size();
  body.append(kJsonPadding, '"');
  JsonParser parser;
  RequestScan scan;
  ScanRequest(parser, std::string_view(body).substr(0, size), scan);
  REQUIRE(scan.error == ScanError::kNone);
  return HashPrompt(std::string_view(body).substr(0, size), scan.prompt, key);
}

TEST_CASE("each hash of a prompt changes with its own part, and with the key", "[conversation]") {
  // The longer text makes the scan use an outline.
  const std::string filler(GENERATE(as<size_t>{}, kCachedBytesMin, 300'000), 'x');
  const std::string form = GENERATE(
      as<std::string>{},
      R"({"messages":[{"role":"user","content":"OPENING"},{"content":"LATER"}],"system":"SYSTEM","tools":["TOOLS"]})",
      R"({"tools":["TOOLS"],"messages":[{"role":"system","content":"SYSTEM"},{"content":"OPENING"},"LATER"]})",
      R"({"instructions":"SYSTEM","input":[{"content":"OPENING"},{},{},{},{},{},{},{},{},"LATER"],"tools":["TOOLS"]})",
      R"({"systemInstruction":{"text":"SYSTEM"},"contents":[{"text":"OPENING"},"LATER"],"tools":[{"a":"TOOLS"}]})");
  const auto changed_by = [&](const std::string& part, uint64_t key = 1) {
    const auto hashes = [&](const std::string& text, uint64_t with) {
      return HashesOf(absl::StrReplaceAll(text, {{"SYSTEM", filler}, {"TOOLS", filler}, {"LATER", filler}}), with);
    };
    const model::PromptHashes a = hashes(form, 1);
    const model::PromptHashes b = hashes(absl::StrReplaceAll(form, {{part, part + "2"}}), key);
    return std::string(a.opening != b.opening ? "o" : "") + (a.system != b.system ? "s" : "") +
           (a.tools != b.tools ? "t" : "");
  };
  CAPTURE(form, filler.size());
  CHECK(changed_by("OPENING") == "o");
  CHECK(changed_by("SYSTEM") == "s");
  CHECK(changed_by("TOOLS") == "t");
  CHECK(changed_by("LATER").empty());
  CHECK(changed_by("LATER", 2) == "ost");
}

}  // namespace
}  // namespace aurora::llm
