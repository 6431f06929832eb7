// Files that a request names by address, for providers that take only their bytes.
#include "dataplane/translate/translator/files.h"

#include "dataplane/translate/translator/translate_job.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

constexpr std::string_view kPicture = R"({"type":"image_url","image_url":{"url":"https:\/\/a.test\/b.png?x"}})";

std::string WithParts(std::string_view parts) {
  return R"({"messages":[{"role":"system","content":"S"},{"role":"user","content":[)" + std::string(parts) + "]}]}";
}

// Marks everything that a request waits for as fetched.
void Arrive(Files& files, std::string_view type, std::string_view data) {
  for (File& file : files) {
    file.media_type = type;
    file.data = data;
  }
}

TEST_CASE("a picture by address waits for its bytes only where the provider needs them", "[dialect]") {
  struct Row {
    Protocol provider;
    std::string_view model;
    provider::Type type;
    std::string_view expected;  // "" = the address itself is sent
  };
  const Row kRows[] = {
      {B, "amazon.nova-pro-v1:0", provider::Type::kBedrock, R"({"format":"png","source":{"bytes":"iVBORw0KGgo="}})"},
      {A, "claude-sonnet-4-5", provider::Type::kVertex,
       R"("source":{"type":"base64","media_type":"image/png","data":"iVBORw0KGgo="})"},
      {G, "gemini-2.0-flash", provider::Type::kGemini,
       R"("inlineData":{"mimeType":"image/png","data":"iVBORw0KGgo="})"},
      {A, "claude-sonnet-4-5", provider::Type::kAnthropic, ""},
      {G, "gemini-3-pro", provider::Type::kGemini, ""},
      {R, "gpt-5.6", provider::Type::kOpenAi, ""},
      {H, "command-a-vision", provider::Type::kCohere, ""},
  };
  const std::string body = WithParts(std::string(kPicture) + "," + std::string(kPicture));
  for (const Row& row : kRows) {
    INFO(row.model << " " << static_cast<int>(row.type));
    Files files;
    Exchange exchange(C, row.provider, row.model, "p");
    exchange.facts.type = row.type;
    exchange.facts.files = &files;
    const std::string first = exchange.Ask(body);
    CHECK(exchange.sent.waits != row.expected.empty());
    if (row.expected.empty()) {
      CHECK(first.find("https://a.test/b.png?x") != std::string::npos);
      continue;
    }
    CHECK(first.empty());
    REQUIRE(files.size() == 1);
    CHECK(files[0].address == "https://a.test/b.png?x");
    CHECK(files[0].image);
    Arrive(files, "image/png", "iVBORw0KGgo=");
    const std::string sent = exchange.Ask(body);
    INFO(sent);
    CHECK_FALSE(exchange.sent.waits);
    CHECK(sent.find(row.expected) != std::string::npos);
    CHECK(sent.find("a.test") == std::string::npos);
  }
}

TEST_CASE("a job owns the files of its request until its result is taken", "[dialect]") {
  Workspace workspace;
  Files files(1);
  Arrive(files, "image/png", "iVBORw0KGgo=");
  translation::Task task;
  task.files = &files;
  const bool taken = GENERATE(true, false);
  {
    exchange::TranslateJob job(task, "", workspace);
    CHECK(files.empty());  // so that another attempt can fetch into them while a cancelled job still runs
    if (taken) {
      (void)job.Take();
    }
  }
  CHECK(BytesOf(files) == (taken ? 12 : 0));
}

TEST_CASE("a Messages request to Claude on Vertex AI keeps everything but the addresses", "[dialect]") {
  const std::string_view body =
      R"({"model":"x","new":{"a": 1.0,"url":"https://a.test/c"},"messages":[{"role":"user","content":[{"type":"image",)"
      R"("source":{"type":"url","url":"https://a.test/b"},"cache_control":{"type":"ephemeral"}},{"type":"tool_result",)"
      R"("tool_use_id":"t","content":[{"type":"document","source":{"type":"url","url":"https://a.test/d"}}]}]}]})";
  Files files;
  Exchange exchange(A, A, "claude-sonnet-4-5", "vertex");
  exchange.facts.type = provider::Type::kVertex;
  exchange.facts.files = &files;
  exchange.Ask(body);
  CHECK(exchange.sent.waits);
  REQUIRE(files.size() == 2);
  CHECK(files[0].image);
  CHECK_FALSE(files[1].image);
  Arrive(files, "image/png", "iVBORw0KGgo=");
  files[1].media_type = "text/csv";
  files[1].data = "YSxi";
  CHECK(exchange.Ask(body) ==
        R"({"anthropic_version":"vertex-2023-10-16","new":{"a": 1.0,"url":"https://a.test/c"},"messages":[)"
        R"({"role":"user","content":[{"type":"image","source":{"type":"base64","media_type":"image/png",)"
        R"("data":"iVBORw0KGgo="},"cache_control":{"type":"ephemeral"}},{"type":"tool_result","tool_use_id":"t",)"
        R"("content":[{"type":"document","source":{"type":"text","media_type":"text/plain","data":"a,b"}}]}]}]})");
  files[1].problem = "It is gone.";
  CHECK(exchange.Ask(body) == "400 messages[0]");
  CHECK(exchange.sent.refusal.message == "It is gone.");
}

TEST_CASE("a file that cannot be used, and too many of them, are refused with their message", "[dialect]") {
  Files files;
  Exchange exchange(C, B, "amazon.nova-pro-v1:0", "bedrock");
  exchange.facts.files = &files;
  exchange.Ask(WithParts(kPicture));
  files.at(0).problem = "It is gone.";
  CHECK(exchange.Ask(WithParts(kPicture)) == "400 messages[1]");
  CHECK(exchange.sent.refusal.message == "It is gone.");
  std::string many;
  for (size_t i = 0; i <= kFilesMax; ++i) {
    many += (i == 0 ? "" : ",") + (R"({"type":"image_url","image_url":{"url":"http://a.test/)" + std::to_string(i)) +
            "\"}}";
  }
  files.clear();
  CHECK(exchange.Ask(WithParts(many)) == "400 messages[1]");
  CHECK(exchange.sent.refusal.message.find("at most 20") != std::string::npos);
}

}  // namespace
}  // namespace aurora::dialect
