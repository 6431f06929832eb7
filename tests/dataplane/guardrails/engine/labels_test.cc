// What guardrails do with the members that identify a caller, and with the names of uploaded files.
#include <string>
#include <utility>
#include <vector>

#include <re2/re2.h>

#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr const char* kChatPath = "/v1/chat/completions";

std::string ChatLabelled(const std::string& members) {
  return R"({"model":"gpt-4o","messages":[{"role":"user","content":"hi"}],)" + members + "}";
}

std::string FormWithPart(const std::string& parameters, const std::string& content = "hello") {
  return "--b\r\nContent-Disposition: form-data; " + parameters + "\r\n\r\n" + content + "\r\n--b--\r\n";
}

// The hash of each placeholder becomes '#'.
std::string WithoutHashes(std::string text) {
  RE2::GlobalReplace(&text, "_[0-9A-Fa-f]{12}", "_#");
  return text;
}

Guardrail SensitiveWith(Action action) {
  Guardrail guardrail = Sensitive();
  guardrail.action = action;
  guardrail.restore = false;
  return guardrail;
}

TEST_CASE("an address in a label gets a placeholder and never blocks, whatever the action") {
  const Guardrail guardrail = GENERATE(Sensitive(), SensitiveWith(Action::kRedact), SensitiveWith(Action::kWithhold),
                                       SensitiveWith(Action::kBlock), Rail("pii", Type::kPiiRedact));
  for (const auto& [members, expected] : std::vector<std::pair<std::string, std::string>>{
           {R"("user":"ann@example.com")", R"("user":"[EMAIL_#]")"},
           {R"("user":"ann\u0040example.com")", R"("user":"[EMAIL_#]")"},
           {R"("safety_identifier":"ann@example.com")", R"("safety_identifier":"[EMAIL_#]")"},
           {R"("prompt_cache_key":"chat 7 ann@example.com")", R"("prompt_cache_key":"chat 7 [EMAIL_#]")"},
           {R"("metadata":{"a":"b","by":["ann@example.com"]})", R"("metadata":{"a":"b","by":["[EMAIL_#]"]})"},
           {R"("metadata":{"ann@example.com":"owner"})", R"("metadata":{"[EMAIL_#]":"owner"})"},
           {R"("client_metadata":{"by":"ann@example.com"})", R"("client_metadata":{"by":"[EMAIL_#]"})"}}) {
    INFO(members);
    Rig rig({guardrail});
    CHECK(WithoutHashes(rig.Sent(kChatPath, ChatLabelled(members))) == ChatLabelled(expected));
    rig.h.Respond(Reply(200, "{}"));
    CHECK(rig.record().guarded == Guarded::kRedacted);
    CHECK(rig.record().findings[0].rule == "email");
  }
}

TEST_CASE("the labels of every protocol get a placeholder that their provider accepts") {
  const auto sent = [](std::string_view path, std::string_view body) {
    return WithoutHashes(Rig({SensitiveWith(Action::kBlock)}).Sent(path, body));
  };
  CHECK(Has(sent("/v1/messages", R"({"model":"claude","messages":[],"metadata":{"user_id":"ann@example.com"}})"),
            R"({"user_id":"[EMAIL_#]"})"));
  CHECK(Has(sent("/v1/responses", R"({"model":"gpt-4o","input":"hi","user":"ann@example.com"})"), "[EMAIL_#]"));
  CHECK(Has(sent("/v1/embeddings", R"({"model":"gpt-4o","input":"hi","user":"ann@example.com"})"), "[EMAIL_#]"));
  CHECK(Has(sent("/v1beta/models/gemini:generateContent", R"({"contents":[],"labels":{"by":"ann@example.com"}})"),
            R"({"by":"email_#"})"));
  CHECK(Has(sent("/model/nova/converse", R"({"messages":[],"requestMetadata":{"by":"ann@example.com"}})"),
            R"({"by":"email_#"})"));
}

TEST_CASE("a label has the same placeholder in every request, and another value has another one") {
  const auto sent = [](const std::string& user, const std::string& cluster_key) {
    Rig rig({SensitiveWith(Action::kRedact)});
    rig.h.catalog->placeholder_key = cluster_key;
    return rig.Sent(kChatPath, ChatLabelled(R"("user":")" + user + "\""));
  };
  CHECK(sent("ann@example.com", "of one node") == sent("ann@example.com", "of another node"));
  CHECK(sent("ann@example.com", "") != sent("bob@example.com", ""));
}

TEST_CASE("a label that would outgrow its provider's limit is replaced as a whole") {
  const std::string key = std::string(56, 'x') + " a@b.org";
  CHECK(WithoutHashes(Rig({Sensitive()}).Sent(kChatPath, ChatLabelled(R"("prompt_cache_key":")" + key + "\""))) ==
        ChatLabelled(R"("prompt_cache_key":"[EMAIL_#]")"));
}

TEST_CASE("a pattern and the name of a member also find values in labels") {
  CHECK(WithoutHashes(Rig({NoSecrets()}).Sent(kChatPath, ChatLabelled(R"("user":"of secret plan 7")"))) ==
        ChatLabelled(R"("user":"of [REDACTED_#]")"));
  CHECK(WithoutHashes(Rig({Sensitive()}).Sent(kChatPath, ChatLabelled(R"("metadata":{"password":"x7Kq9zT2w"})"))) ==
        ChatLabelled(R"("metadata":{"password":"[SECRET_#]"})"));
}

TEST_CASE("the labels of coding agents, and those that a monitor reads, stay byte for byte") {
  const std::string of_agents = ChatLabelled(
      R"("metadata":{"user_id":"{\"device_id\":\"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08\",)"
      R"(\"account_uuid\":\"\",\"session_id\":\"0d5c3f0e-6f0b-4c53-9a52-1b7a0c9e4d21\"}"},)"
      R"("prompt_cache_key":"019a3f0e-6f0b-7c53-9a52-1b7a0c9e4d21")");
  CHECK(Rig({Sensitive()}).Sent(kChatPath, of_agents) == of_agents);

  Guardrail monitor = Sensitive();
  monitor.monitor = true;
  Rig rig({monitor});
  CHECK(rig.Sent(kChatPath, ChatLabelled(R"("user":"a@b.org")")) == ChatLabelled(R"("user":"a@b.org")"));
  rig.h.Respond(Reply(200, "{}"));
  CHECK(rig.record().guarded == Guarded::kMonitored);
}

TEST_CASE("the name of an uploaded file gets a placeholder and keeps its extension") {
  for (const auto& [written, expected] : std::vector<std::pair<std::string, std::string>>{
           {R"(filename="ann@example.com.txt")", R"(filename="[EMAIL_#].txt")"},
           {R"(filename="CV of ann@example.com.jsonl")", R"(filename="CV of [EMAIL_#].jsonl")"},
           {R"(filename="ann@example.com")", R"(filename="[EMAIL_#]")"},
           {R"(filename="ann%40example.com.txt")", R"(filename="%5BEMAIL_#%5D.txt")"},
           {R"(filename="a \"b\" ann@example.com.txt")", R"(filename="[EMAIL_#].txt")"},
           {"filename*=utf-8''ann%40example.com.txt", "filename*=utf-8''email_#.txt"},
           {R"(filename="logo@2x.png")", R"(filename="logo@2x.png")"}}) {
    INFO(written);
    Rig rig({SensitiveWith(Action::kBlock)});
    CHECK(WithoutHashes(rig.Sent("/p/openai/v1/files", FormWithPart("name=\"file\"; " + written))) ==
          FormWithPart("name=\"file\"; " + expected));
  }
}

TEST_CASE("a header that repeats the name of a file or holds labels gets a placeholder too") {
  const auto forwarded = [](std::string_view path, const std::string& line) {
    Rig rig({SensitiveWith(Action::kBlock)});
    std::string request = Post(path, "{}");
    rig.h.Send(request.insert(request.find('\n') + 1, line + "\r\n"));
    rig.h.Ready();
    return WithoutHashes(rig.h.upstream);
  };
  CHECK(Has(forwarded("/p/google/upload/v1beta/files", "X-Goog-Upload-File-Name: ann@example.com.txt"),
            "\r\nX-Goog-Upload-File-Name: [EMAIL_#].txt\r\n"));
  CHECK(Has(forwarded("/p/amazon/model/nova/invoke", R"(X-Amzn-Bedrock-Request-Metadata: {"by":"ann@example.com"})"),
            R"(Metadata: {"by":"email_#"})"));
}

TEST_CASE("the labels of a form and of the lines of a batch get a placeholder") {
  const auto sent = [](const std::string& form) {
    return WithoutHashes(Rig({SensitiveWith(Action::kBlock)}).Sent("/p/openai/v1/files", form));
  };
  CHECK(sent(FormWithPart("name=\"user\"", "ann@example.com")) == FormWithPart("name=\"user\"", "[EMAIL_#]"));

  const auto batch = [](const std::string& user) {
    return "--b\r\nContent-Disposition: form-data; name=\"purpose\"\r\n\r\nbatch\r\n" +
           FormWithPart(R"(name="file"; filename="a.jsonl")",
                        R"({"custom_id":"1","body":)" + ChatLabelled(R"("user":")" + user + "\"") + "}\n");
  };
  CHECK(sent(batch("ann@example.com")) == batch("[EMAIL_#]"));
}

}  // namespace
}  // namespace aurora::guard
