// What a workflow with `audit` keeps of requests and answers.
#include "dataplane/guardrails/engine/recorder.h"

#include <string>
#include <utility>
#include <vector>

#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

// A gateway whose only workflow keeps texts, or does not.
struct Keeping {
  explicit Keeping(std::vector<Guardrail> guardrails, bool audit = true)
      : rig(std::move(guardrails), {WorkflowWith(audit)}),
        source({[this](model::KeptText text) { kept.push_back(std::move(text)); }, 4096}) {
    rig.h.context.steps = &source;
  }
  static Workflow WorkflowWith(bool audit) {
    Workflow workflow;
    workflow.audit = audit;
    return workflow;
  }

  std::vector<model::KeptText> kept;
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
