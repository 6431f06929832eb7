// What a workflow with `audit` keeps of requests and answers.
#include "dataplane/guardrails/engine/recorder.h"

#include <string>
#include <utility>
#include <vector>

#include "dataplane/guardrails/content/files.h"
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

// A gateway whose only workflow keeps texts, or does not.
struct Keeping {
  explicit Keeping(std::vector<Guardrail> guardrails, bool audit = true)
      : rig(std::move(guardrails), {WorkflowWith(audit)}),
        source({[this](model::KeptText text) { kept.push_back(std::move(text)); }, 4096,
                [this](const model::Transcript& one) { traced += one.instructions + one.input + one.output; }}) {
    rig.h.context.steps = &source;
  }
  static Workflow WorkflowWith(bool audit) {
    Workflow workflow;
    workflow.audit = audit;
    return workflow;
  }

  // All that the log and the traces have got.
  std::string Logged() const {
    REQUIRE(kept.size() == 1);
    return kept[0].request + kept[0].answer + traced;
  }

  std::vector<model::KeptText> kept;
  std::string traced;
  Rig rig;
  Source source;
};

Guardrail PiiWithRestore() {
  Guardrail pii = Rail("pii", Type::kPiiRedact);
  pii.restore = true;
  return pii;
}

TEST_CASE("what the guardrails took out is not kept, also where the client gets it back") {
  Keeping k({PiiWithRestore()});
  k.rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"I am a@b.org"}]})");
  k.rig.h.Respond(Reply(200, R"({"choices":[{"message":{"content":"Hello [EMAIL_1]"}}]})"));
  CHECK(Has(k.rig.h.client, "Hello a@b.org"));
  REQUIRE(k.kept.size() == 1);
  CHECK(k.kept[0].request == R"({"model":"gpt-4o","messages":[{"role":"user","content":"I am [EMAIL_1]"}]})");
  CHECK(k.kept[0].answer == R"({"choices":[{"message":{"content":"Hello [EMAIL_1]"}}]})");
  CHECK(k.kept[0].request_id == k.rig.record().request_id.view());
}

TEST_CASE("in every protocol a stream is kept as the text that its client reads") {
  for (const Client& client : Clients()) {
    INFO(client.name);
    Keeping k({});
    REQUIRE(k.rig.Sent(client.path, client.request) != "");
    k.rig.h.Respond(client.head);
    k.rig.h.Respond(Chunk(client.events({"Two pa", "rts\\nand ", "a line"})));
    k.rig.h.Respond("0\r\n\r\n");
    REQUIRE(k.kept.size() == 1);
    CHECK(Has(k.kept[0].answer, "Two parts\nand a line"));
  }
}

TEST_CASE("nothing is kept if the workflow does not ask for it, or the request was blocked") {
  Keeping off({}, false);
  off.rig.Sent("/v1/chat/completions", R"({"model":"gpt-4o","messages":[{"role":"user","content":"hi"}]})");
  off.rig.h.Respond(Reply(200, "{}"));
  CHECK(off.kept.empty());
  Keeping blocked({NoSecrets()});
  blocked.rig.Sent("/v1/chat/completions",
                   R"({"model":"gpt-4o","messages":[{"role":"user","content":"secret plan 7"}]})");
  CHECK(blocked.kept.empty());
}

const std::string kToken = std::string("ghp_") + "Zq7Lm2Xw9Rb4Tn6Vc1Kd8Hs3Jf5Gp0Ya2Ue7";

Guardrail Monitoring(Guardrail guardrail, bool input = true, bool output = false) {
  guardrail.monitor = true;
  guardrail.input = input;
  guardrail.output = output;
  return guardrail;
}

Guardrail TokenPattern() {
  Guardrail guardrail = Rail("tokens", Type::kRegexBlock);
  guardrail.patterns = {"ghp_[A-Za-z0-9]{8,}"};
  return guardrail;
}

std::string ResponseWith(const std::string& text) {
  return Reply(200, R"({"choices":[{"message":{"content":)" + JsonString(text) + "}}]}");
}

TEST_CASE("what a monitor finds in a request or in its response is logged in neither") {
  const bool in_request = GENERATE(true, false);
  Keeping k({Monitoring(GENERATE(Sensitive(), TokenPattern()), in_request, !in_request)});
  CHECK(Has(k.rig.Sent("/v1/chat/completions", ChatWith({{"system", kToken}, {"user", "Use " + kToken + " now"}})),
            kToken));
  k.rig.h.Respond(ResponseWith("I use " + kToken + " then"));
  CHECK(Has(k.rig.h.client, kToken));
  CHECK_FALSE(Has(k.Logged(), kToken.substr(4, 8)));
  CHECK((Has(k.kept[0].request, "] now") && Has(k.kept[0].answer, "] then") && Has(k.traced, "] now")));
}

TEST_CASE("in every protocol what a monitor finds in a stream is not logged, also after its first finding") {
  const Guardrail monitor = Monitoring(GENERATE(Sensitive(), TokenPattern()), /*input=*/false, /*output=*/true);
  const std::string other = kToken.substr(0, 10) + "Bb3Nn8Cc4Mm9Vv5Xx0Zz6Ll1Kk7Jj2";
  for (const Client& client : Clients()) {
    INFO(client.name);
    Keeping k({monitor});
    REQUIRE(k.rig.Sent(client.path, client.request) != "");
    k.rig.h.Respond(client.head);
    k.rig.h.Respond(Chunk(client.events({"One " + kToken.substr(0, 20), kToken.substr(20) + " and ", other + " end"})));
    k.rig.h.Respond("0\r\n\r\n");
    CHECK_FALSE(Has(k.Logged(), kToken.substr(24)));
    CHECK_FALSE(Has(k.Logged(), other.substr(24)));
    CHECK(Has(k.kept[0].answer, "] end"));
  }
}

TEST_CASE("a found value is not logged in a file, a label, signed reasoning, or where no rule finds it") {
  Guardrail without_restore = Sensitive();
  without_restore.restore = false;
  const Guardrail guardrail = GENERATE_COPY(Monitoring(Sensitive()), Sensitive(), without_restore);
  const std::string file = ToBase64("key: " + kToken);
  const std::string document =
      R"({"type":"document","source":{"type":"base64","media_type":"text/plain","data":")" + file + R"("}})";
  const std::string thinking = R"({"type":"thinking","signature":"c2ln","thinking":")" + kToken + R"("})";
  const std::vector<std::string> requests = {R"("messages":[{"role":"user","content":[)" + document + "]}]",
                                             R"("messages":[],"metadata":{"user_id":")" + kToken + R"("})",
                                             R"("messages":[{"role":"assistant","content":[)" + thinking + "]}]",
                                             R"("messages":[{"role":"user","content":"mysql -px7Kq9zT2w"},)"
                                             R"({"role":"user","content":"DB_PASSWORD=x7Kq9zT2w"}])"};
  for (const std::string& members : requests) {
    INFO(members);
    Keeping k({guardrail});
    REQUIRE(k.rig.Sent("/v1/messages", R"({"model":"claude",)" + members + "}") != "");
    k.rig.h.Respond(Reply(200, "{}"));
    for (const std::string& secret : {kToken, file, std::string("x7Kq9zT2w")}) {
      CHECK_FALSE(Has(k.Logged(), secret));
    }
  }
}

TEST_CASE("no part of a found value is logged where a long text is cut") {
  std::string text;
  while (text.size() < 20'000) {
    text += kToken + " ";
  }
  Keeping k({Monitoring(Sensitive())});
  k.rig.Sent("/v1/chat/completions", ChatWith({{"user", text}}));
  k.rig.h.Respond(ResponseWith(text));
  CHECK_FALSE(Has(k.Logged(), kToken.substr(0, 6)));
  CHECK_FALSE(Has(k.Logged(), kToken.substr(34)));
}

TEST_CASE("what a webhook replaces is hidden, and a finding without a position keeps all from the log") {
  Guardrail hook = Rail("hook", Type::kWebhook);
  hook.monitor = true;
  const std::vector<std::string> texts = {"my code is 7Hq2-x9 today"};
  RemoteResult result;
  result.texts.push_back({.text = 0, .rule = "", .spans = {}, .replacement = "my code is *** today"});
  FoundValues found;
  found.Add(hook, result, texts);
  CHECK(found.complete());
  CHECK(LogFilter(found).Hide(texts[0]) == "my code is [REDACTED] today");

  result.blocked = true;
  found.Add(hook, result, texts);
  CHECK_FALSE(found.complete());
}

TEST_CASE("long texts are cut") {
  Keeping k({});
  k.rig.Sent("/v1/chat/completions",
             R"({"model":"gpt-4o","messages":[{"role":"user","content":")" + std::string(10'000, 'x') + R"("}]})");
  k.rig.h.Respond(Reply(200, R"({"choices":[]})"));
  REQUIRE(k.kept.size() == 1);
  CHECK((k.kept[0].request.size() > 4000 && k.kept[0].request.size() <= 4096));
  CHECK(k.kept[0].request.ends_with(R"(xx"}],"aurora_omitted_messages":0})"));
}

}  // namespace
}  // namespace aurora::guard
