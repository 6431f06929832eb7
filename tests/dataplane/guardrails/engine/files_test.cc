// Texts outside of messages: files, batches, member names, and the members of events that no protocol defines.
#include "dataplane/guardrails/content/files.h"

#include <string>
#include <vector>

#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kAnyPath = "/p/openai/v1/anything";

// The ways to send a file in base64, which takes the place of TEXT.
std::vector<std::string> InlineFiles() {
  return {R"({"content":[{"type":"file","file":{"file_data":"data:text\/plain;base64,TEXT"}}]})",
          R"({"input":[{"type":"input_file","file_data":"TEXT"}]})",
          R"({"content":[{"type":"image_url","image_url":{"url":"data:text/csv;base64,TEXT"}}]})",
          R"({"content":[{"type":"document","source":{"type":"base64","media_type":"text/plain","data":"TEXT"}}]})",
          R"({"parts":[{"inlineData":{"mimeType":"application/json","data":"TEXT"}}]})",
          R"({"parts":[{"inline_data":{"data":"TEXT","mime_type":"text/x-python"}}]})",
          R"({"content":[{"document":{"format":"txt","source":{"bytes":"TEXT"}}}]})"};
}

std::string Upload(std::string_view type, std::string_view content) {
  return "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a\"\r\nContent-Type: " + std::string(type) +
         "\r\n\r\n" + std::string(content) + "\r\n--b--\r\n";
}

// What the provider gets under pii_redact; "": nothing.
std::string SentRedacted(std::string_view body, bool block_on_error = true) {
  Guardrail pii = Rail("pii", Type::kPiiRedact);
  pii.block_on_error = block_on_error;
  return Rig({pii}).Sent(kAnyPath, body);
}

// What the client gets under pii_redact.
std::string ReceivedRedacted(std::string_view body) {
  Rig rig({Rail("pii", Type::kPiiRedact)});
  REQUIRE(rig.Sent(kAnyPath, "{}") == "{}");
  rig.h.Respond(Reply(200, body));
  return BodyOf(rig.h.client);
}

}  // namespace

TEST_CASE("base64 is read in every form that providers take") {
  CHECK(ToBase64("a") + ToBase64("ab") + ToBase64("\xFB\xFF\xFF") == "YQ==YWI=+///");
  std::string bytes;
  CHECK(AppendFromBase64(bytes, R"(YQ==YW\nI=-_\/\u002fYQ)"));
  CHECK(bytes ==
        "aab\xFB\xFF\xFF"
        "a");
  CHECK_FALSE(AppendFromBase64(bytes, "YQ,"));
}

TEST_CASE("a text file in base64 is blocked, redacted, or goes on byte for byte") {
  for (const std::string& body : InlineFiles()) {
    INFO(body);
    CHECK(SentRedacted(WithText(body, ToBase64("I am a@b.org"))) == WithText(body, ToBase64("I am [EMAIL]")));
    CHECK(SentRedacted(WithText(body, "aGVs\\nbG8")) == WithText(body, "aGVs\\nbG8"));
    CHECK(Rig({NoSecrets()}).Sent(kAnyPath, WithText(body, ToBase64("secret plan 7"))).empty());
  }
}

TEST_CASE("a binary document follows on_error, and the texts beside it are checked all the same") {
  for (const std::string& file : InlineFiles()) {
    for (const std::string& content : {ToBase64("%PDF-1.7"), ToBase64("a@b.org\x01"), std::string("no base64!")}) {
      INFO(file << content);
      const std::string body = WithText(file, content).substr(1);
      CHECK(SentRedacted(R"({"x":"a@b.org",)" + body).empty());
      CHECK(SentRedacted(R"({"x":"a@b.org",)" + body, false) == R"({"x":"[EMAIL]",)" + body);
    }
  }
  CHECK(SentRedacted(Upload("application/octet-stream", "PK\x03\x04")).empty());
}

TEST_CASE("media is not read") {
  for (const std::string& body :
       {std::string(
            R"({"a":{"url":"data:image/png;base64,YUBiLm9yZw=="},"b":{"type":"redacted_thinking","data":"a@b.org"}})"),
        std::string(R"({"input_audio":{"data":"a@b.org","format":"wav"},"image":{"source":{"bytes":"YUBiLm9yZw=="}}})"),
        Upload("audio/wav", "a@b.org"), Upload("application/octet-stream", "\x01 a@b.org")}) {
    CHECK(SentRedacted(body) == body);
  }
}

TEST_CASE("an uploaded text file is checked, and each line of a batch as a request") {
  CHECK(SentRedacted(Upload("text/csv", "to\na@b.org\n")) == Upload("text/csv", "to\n[EMAIL]\n"));
  const auto batch = [](const std::string& text) {
    const std::string line = R"({"custom_id":"212-555-0123","body":{"user":"a@b.org","messages":[{"content":"\n)" +
                             text + R"("},{"file_data":")" + ToBase64(text) + "\"}]}}\n";
    return Upload("application/octet-stream", line + line + "broken " + text);
  };
  CHECK(SentRedacted(batch("a@b.org")) == batch("[EMAIL]"));
}

TEST_CASE("the results of a batch and plain text are checked, and other lines of JSON cannot be") {
  const auto results = [](const std::string& text, const std::string& logprobs) {
    return R"({"custom_id":"1","response":{"body":{"choices":[{"message":{"content":"\n)" + text + R"("},"logprobs":)" +
           logprobs + "}]}}}\n" + R"({"custom_id":"2","result":{"message":{"content":[{"text":")" + text + "\"}]}}}\n";
  };
  CHECK(ReceivedRedacted(results("a@b.org", R"({"content":[]})")) == results("[EMAIL]", "null"));
  CHECK(ReceivedRedacted("Write to a@b.org\n") == "Write to [EMAIL]\n");
  for (const char* body : {"{\"t\":\"a@b\"}\n{\"t\":\".org\"}\n", "data: a@b\n\ndata: .org\n\n", "%PDF-1.7"}) {
    CHECK(Has(ReceivedRedacted(body), "cannot check this answer"));
  }
}

TEST_CASE("stored chat completions, conversation items and batch results are checked when they are read") {
  for (const char* path :
       {"/v1/chat/completions/c1/messages", "/v1/conversations/c1/items", "/v1/messages/batches/b1/results"}) {
    CAPTURE(path);
    Rig rig({Rail("pii", Type::kPiiRedact)});
    rig.h.Send(exchange::Get(path));
    rig.h.Ready();
    rig.h.Respond(Reply(200, R"({"data":[{"content":"Write to a@b.org"}]})"));
    CHECK(BodyOf(rig.h.client) == R"({"data":[{"content":"Write to [EMAIL]"}]})");
  }
}

TEST_CASE("names and lists of numbers in a tool's values are redacted, and settings stay") {
  const auto body = [](const std::string& name, const std::string& card) {
    return R"({"logprobs":true,"content":[{"type":"tool_use","input":{"\n)" + name + R"(":[1, )" + card + "]}}]}";
  };
  CHECK(SentRedacted(body("a@b.org", "4111111111111111")) == body("[EMAIL]", "\"[CREDIT_CARD]\""));
}

TEST_CASE("the members of an event beside its text are checked") {
  const auto check = [](const Client& client, const std::string& event) {
    const auto events = [&](std::string_view text) { return Event("", WithText(event, text)) + client.events({"a "}); };
    CHECK(Stream(client, {Rail("pii", Type::kPiiRedact)}, {events("a@b.org")}).body == events("[EMAIL]"));
  };
  check(Clients()[0], R"({"choices":[],"search_results":[{"snippet":"TEXT"}]})");
  check(Clients()[0], R"({"choices":[{"index":0,"note":"TEXT"}]})");
  check(Clients()[3], R"({"candidates":[{"groundingMetadata":{"groundingSupports":[{"segment":{"text":"TEXT"}}]}}]})");
}

}  // namespace aurora::guard
