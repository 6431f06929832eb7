// Guardrails on stored objects and downloads, and on known routes through /p/.
#include "dataplane/http/routes/route_info.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

// What the client gets if the provider responds with `body`.
std::string Downloaded(const Guardrail& guardrail, const std::string& request, std::string_view body) {
  Rig rig({guardrail});
  rig.h.Send(request);
  REQUIRE(Has(rig.h.log, "dial"));
  rig.h.Ready();
  rig.h.Respond(Reply(200, body));
  return BodyOf(rig.h.client);
}

TEST_CASE("guardrails check the response of every route of stored objects, except videos") {
  for (const routes::RouteInfo& route : routes::kFixedRoutes) {
    if (route.handling != routes::Handling::kAccount || route.path == "/v1/videos") {
      continue;
    }
    std::string path(route.path);
    if (route.matching == routes::Matching::kPrefix) {
      path += path.ends_with('/') ? "x" : "/x";
    }
    for (const std::string& full : {path, "/p/openai" + path}) {
      CAPTURE(full);
      const std::string body =
          Downloaded(NoSecrets(), exchange::Get(full), R"({"data":[{"content":[{"text":"secret plan 7"}]}]})");
      const bool has_code = full != path || route.dialect != model::Dialect::kGemini;  // Google's errors have none.
      CHECK(Has(body, has_code ? "guardrail_violation" : "' blocked"));
      CHECK_FALSE(Has(body, "secret plan"));
    }
  }
  for (const char* path : {"/v1/responses/compact", "/v1/audio/transcriptions", "/p/openai/v1/audio/translations"}) {
    CAPTURE(path);
    CHECK(Has(Downloaded(NoSecrets(), Post(path, R"({"model":"gpt-4o"})"), R"({"text":"secret plan 7"})"),
              "guardrail_violation"));
  }
}

TEST_CASE("a download is checked if it is text, passes if it is media, and is rejected if it is a binary document") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  const std::string get = exchange::Get("/v1/files/f1/content");
  for (const std::string text :
       {"{\"custom_id\":\"1\",\"response\":{\"body\":{\"choices\":[{\"message\":{\"content\":\"Hi,\\nTEXT\"}}]}}}\n"
        "{\"custom_id\":\"2\"}\n",
        "{\"prompt\":\"a\"}\n{\"prompt\":\"Hi,\\nTEXT\"}\n", "[\"TEXT\"]", "[00:01] TEXT", "id: TEXT", "\x01 TEXT"}) {
    CHECK(Downloaded(pii, get, WithText(text, "ann@example.org")) == WithText(text, "[EMAIL]"));
  }
  const std::string png = "\x89PNG\r\n\x1a\n\x01 ann@example.org";
  CHECK(Downloaded(pii, get, png) == png);
  CHECK(Has(Downloaded(pii, get, "%PDF-1.7 ann@example.org"), "guardrail_violation"));
}

TEST_CASE("a result of a batch that cannot be parsed is unreadable in any line") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  const std::string get = exchange::Get("/v1/files/f1/content");
  const std::string result = R"({"custom_id":"1","response":{"choices":[{"text":"a@b.org","logprobs":["a@b",TEXT]}]}})";
  const std::string valid = WithText(result, "0") + "\n";
  for (const std::string& bad : {WithText(result, "-Infinity") + "\n", valid.substr(0, valid.size() - 3) + "\n"}) {
    for (const std::string& file : {bad, bad + valid, valid + bad}) {
      CHECK(Has(Downloaded(pii, get, file), "cannot check this response"));
    }
  }
}

TEST_CASE("in the results of a batch, only the tokens of a changed line matter") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  const std::string get = exchange::Get("/v1/messages/batches/b1/results");
  const std::string code = R"({"custom_id":"1","response":{"text":"TEXT {\"token_ids\": [1]}"}})";
  const std::string others = "{\"key\":\"0\",\"error\":{}}\n" + WithText(code, "x") + "\n";
  const std::string last = R"({"key":"2","response":{"text":"TEXT"}})";
  CHECK(Downloaded(pii, get, others + WithText(last, "a@b.org")) == others + WithText(last, "[EMAIL]"));
  for (const std::string& before : {others, std::string()}) {
    CHECK(Has(Downloaded(pii, get, before + WithText(code, "a@b.org")), "cannot check this response"));
  }
}

TEST_CASE("another download with tokens is unreadable only if a guardrail changes it") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  const std::string get = exchange::Get("/v1/files/f1/content");
  const std::string line = R"({"response":{"candidates":[{"text":"TEXT","logprobsResult" : { "token":"a@b"}}]}})";
  for (const std::string& file : {line, line + "\n{}", "[" + line + "]", "Results\n" + line,
                                  std::string(R"({"raw":"TEXT {\"logprobs\": [1]}"})")}) {
    CHECK(Has(Downloaded(pii, get, WithText(file, "a@b.org")), "cannot check this response"));
    CHECK(Downloaded(pii, get, file) == file);
  }
  for (const std::string file : {R"({"text":"TEXT","logprobs":[ ],"top_logprobs":0,"stop_token_ids":[1]})",
                                 R"(TEXT {"logprobs": True})", "rows = [\n{\"key\": 1, \"result\": \"TEXT\"},\n]"}) {
    CHECK(Downloaded(pii, get, WithText(file, "a@b.org")) == WithText(file, "[EMAIL]"));
  }
}

TEST_CASE("through /p/ a known route says where the system prompt goes") {
  Guardrail prompt = Rail("rules", Type::kSystemPrompt, true, false);
  prompt.text = "Be brief.";
  CHECK(Has(Rig({prompt}).Sent("/p/openai/v1/responses", R"({"model":"gpt-4o","input":"hi"})"),
            R"("instructions":"Be brief.")"));
  const std::string embed = R"({"model":"gpt-4o","input":"hi"})";
  CHECK(Rig({prompt}).Sent("/p/openai/v1/embeddings", embed) == embed);
  CHECK(Rig({prompt}).Sent("/p/openai/v1/unknown", embed).empty());
}

TEST_CASE("restoring makes a response only a bounded number of bytes longer") {
  Guardrail pii = Rail("pii", Type::kPiiRedact, true, false);
  pii.restore = true;
  const std::string address = std::string(60, 'a') + "@" + std::string(60, 'b') + ".org";
  std::string text;
  for (int i = 0; i < 100'000; ++i) {
    text += "[EMAIL_1]";
  }
  Rig rig({pii});
  rig.h.on_drain = [](const exchange::Outbox& out) {
    if (out.ask != nullptr) {
      out.ask->job->Run();
    }
  };
  rig.h.Send(Post("/v1/conversations", R"({"items":[")" + address + R"("]})"));
  rig.h.Ready();
  rig.h.Respond(Reply(200, R"({"data":[")" + text + R"("]})"), 65536);
  rig.h.exchange->Replied(200, "", rig.h.out);
  rig.h.Drain();
  const std::string body = BodyOf(rig.h.client);
  CHECK(body.find(address) < 20);
  CHECK(body.ends_with(R"([EMAIL_1]"]})"));
  CHECK(body.size() < text.size() + Originals::kRestoredBytesMax);
}

TEST_CASE("what a model has written is checked in an error and in the reason for a stop") {
  const Guardrail pii = Rail("pii", Type::kPiiRedact);
  const auto received = [&pii](const char* path, const char* request, const std::string& response) {
    Rig rig({pii});
    rig.h.Send(Post(path, request));
    rig.h.Ready();
    rig.h.Respond(response);
    return rig.h.client;
  };
  const char* const chat = R"({"model":"gpt-4o"})";
  CHECK(Has(received("/v1/chat/completions", chat, Reply(400, R"({"error":{"failed_generation":"a@example.org"}})")),
            R"("failed_generation":"[EMAIL]")"));
  CHECK(Has(received("/v1/chat/completions", chat, Reply(400, R"({"error":"Ask help@example.org"})")), "help@"));
  const std::string stop = R"({"type":"message_delta","delta":{"stop_details":{"explanation":"a@example.org"}}})";
  CHECK(Has(received("/v1/messages", R"({"model":"claude","stream":true})",
                     std::string(exchange::kSseHead) + Chunk(Event("message_delta", stop))),
            R"("explanation":"[EMAIL]")"));
}

TEST_CASE("beyond the most values that are restored, personal data is still redacted") {
  Originals originals;
  for (size_t i = 0; i < Originals::kValuesMax; ++i) {
    originals.Replace(pii::Entity::kEmail, std::to_string(i));
  }
  const size_t bytes = originals.bytes();
  CHECK(originals.Replace(pii::Entity::kEmail, "one more") == "[EMAIL]");
  CHECK(originals.Replace(pii::Entity::kEmail, "0") == "[EMAIL_1]");
  CHECK(originals.bytes() == bytes);
}

}  // namespace
}  // namespace aurora::guard
