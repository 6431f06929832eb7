// A response is checked in every way that a client can read it.
#include <string>
#include <string_view>
#include <vector>

#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

const std::string kDownload = exchange::Get("/v1/files/f1/content");
const std::string kChatRequest = Post("/v1/chat/completions", R"({"model":"gpt-4o"})");
const std::string kStreamRequest = Post("/v1/chat/completions", R"({"model":"gpt-4o","stream":true})");

// The whole response that the client gets. A webhook replaces each address by `replacement`.
std::string ResponseTo(const Guardrail& guardrail, const std::string& request, const std::string& response,
                       std::string_view replacement = "[EMAIL]") {
  Rig rig({guardrail});
  std::string question;
  rig.h.on_drain = [&question](const exchange::Outbox& out) {
    if (out.ask != nullptr) {
      question = out.ask->request;
    }
  };
  rig.h.Send(request);
  rig.h.Ready();
  rig.h.Respond(response);
  while (!question.empty()) {
    constexpr std::string_view kAddress = "ann@example.org";
    std::string texts = std::exchange(question, {});
    texts.erase(0, texts.find(R"("texts":)"));
    for (size_t at = 0; (at = texts.find(kAddress)) != std::string::npos;) {
      texts.replace(at, kAddress.size(), replacement);
    }
    rig.h.exchange->Replied(200, R"({"action":"replace",)" + texts, rig.h.out);
    rig.h.Drain();
  }
  return rig.h.client;
}

std::vector<Guardrail> Redactors() {
  Guardrail hook = Rail("hook", Type::kWebhook, false, true);
  auto server = std::make_shared<model::Provider>();
  server->base_path = "/texts";
  hook.server = std::move(server);
  return {Rail("pii", Type::kPiiRedact), hook};
}

std::string AsStream(std::string_view events) {
  return std::string(exchange::kSseHead) + Chunk(events) + "0\r\n\r\n";
}

std::string WithLineEnds(std::string_view text, std::string_view end) {
  std::string out;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool blank = text[at] == '\n' && at > 0 && text[at - 1] == '\n';
    out += text[at] != '\n' ? text.substr(at, 1) : end.empty() ? (blank ? "" : "\n") : end;
  }
  return out;
}

TEST_CASE("a download that holds events is checked both as events and as a text") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string_view line_end : {"\n", "\r\n", "\r", ""}) {  // the last: no blank lines
      const std::string events = WithLineEnds(ChatEvents({"to ann@exa", "mple.org now"}), line_end);
      CAPTURE(guardrail.name, events);
      const std::string body = BodyOf(ResponseTo(guardrail, kDownload, Reply(200, "By ann@example.org\n\n" + events)));
      CHECK(body.starts_with("By [EMAIL]\n"));
      CHECK(body.rfind("[EMAIL]") > 10);
      CHECK((!Has(body, "ann@") && !Has(body, "mple.org")));
    }
  }
}

TEST_CASE("a download that holds events is not changed if nothing is found") {
  const std::string text = "An example:\n\n" + ChatEvents({"a wo", "rd"}) + "data: {\"and\": ...}\n";
  for (const Guardrail& guardrail : Redactors()) {
    CHECK(BodyOf(ResponseTo(guardrail, kDownload, Reply(200, text))) == text);
  }
}

TEST_CASE("a pattern that spans two events of a download blocks it") {
  const std::string text = "Log\n\n" + ChatEvents({"secret pl", "an 7"});
  CHECK(Has(ResponseTo(NoSecrets(), kDownload, Reply(200, text)), "guardrail_violation"));
}

TEST_CASE("a text that is replaced by nothing is not sent") {
  const std::string response = ResponseTo(Redactors().back(), kDownload, Reply(200, "ann@example.org"), "");
  CHECK(response.starts_with("HTTP/1.1 200"));
  CHECK(BodyOf(response).empty());
}

TEST_CASE("a comment, an id or a name in a stream is removed if a guardrail would change it, and otherwise passes") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string field : {": ", "id: ", "retry:", "event: "}) {
      CAPTURE(guardrail.name, field);
      const std::string events = field + "ann@example.org\n" + field + "harmless\n" + ChatEvents({"Hello "});
      const std::string response = ResponseTo(guardrail, kStreamRequest, AsStream(events));
      CHECK(!Has(response, "ann@"));
      CHECK((Has(response, field + "harmless\n") && Has(response, "Hello") && Has(response, "[DONE]")));
    }
  }
  const std::string response =
      ResponseTo(NoSecrets(), kStreamRequest, AsStream(": secret plan 7\n\n" + ChatEvents({"Hello "})));
  CHECK((!Has(response, "plan 7") && Has(response, "[DONE]")));
}

TEST_CASE("the members beside the text of an event are checked in every protocol") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  for (const std::string_view members :
       {R"("choices":[{"index":0,"delta":{"content":"a "}}])",
        R"("candidates":[{"content":{"parts":[{"text":"a "}]}}])",
        R"("type":"content_block_start","index":0,"content_block":{"type":"text","text":""})",
        R"("type":"content_block_delta","index":0,"delta":{"type":"text_delta","text":"a "})",
        R"("type":"content_block_stop","index":0)", R"("type":"message_delta","delta":{"stop_reason":"end_turn"})",
        R"("type":"message_stop")", R"("type":"response.output_text.delta","output_index":0,"delta":"a ")",
        R"("type":"response.completed","response":{"output":[]})",
        R"("type":"content-delta","index":0,"delta":{"message":{"content":{"text":"a "}}})"}) {
    CAPTURE(members);
    const std::string event = Event("", "{" + std::string(members) + R"(,"snapshot":"ann@example.org"})");
    CHECK(Has(ResponseTo(pii, kStreamRequest, AsStream(event)), R"("snapshot":"[EMAIL]")"));
  }
}

TEST_CASE("an error is checked unless it has only the members of an error") {
  for (const Guardrail& guardrail : Redactors()) {
    for (const std::string body :
         {R"({"error":{"message":"No.","metadata":{"raw":"TEXT"}}})", R"({"generated_text":"TEXT"})",
          R"([{"response":"TEXT"}])", R"({"error":"No.","partial":"TEXT)"}) {
      CAPTURE(guardrail.name, body);
      const std::string response = ResponseTo(guardrail, kChatRequest, Reply(422, WithText(body, "ann@example.org")));
      CHECK(response.starts_with("HTTP/1.1 422"));
      CHECK(BodyOf(response) == WithText(body, "[EMAIL]"));
    }
    for (const std::string body : {R"({"error":{"message":"Ask ann@example.org","type":"a","param":null,"code":1}})",
                                   "<html>Ask ann@example.org</html>"}) {
      CHECK(BodyOf(ResponseTo(guardrail, kChatRequest, Reply(422, body))) == body);
    }
  }
}

TEST_CASE("an error whose text is blocked keeps a status after which clients retry") {
  for (const auto& [status, expected] : {std::pair{429, "429"}, {501, "501"}, {422, "400"}}) {
    const std::string response =
        ResponseTo(NoSecrets(), kChatRequest, Reply(status, R"({"output":"secret plan 7"})", "Retry-After: 3600\r\n"));
    CHECK(response.starts_with(std::string("HTTP/1.1 ") + expected));
    CHECK((Has(response, "guardrail_violation") && !Has(response, "plan 7")));
  }
}

}  // namespace
}  // namespace aurora::guard
