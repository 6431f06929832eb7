// Withheld texts and files: only the user's newest message causes an error.
#include "tests/dataplane/guardrails/engine/clients.h"
#include "tests/support/test.h"

namespace aurora::guard {
namespace {

constexpr std::string_view kPdfBase64 = "JVBERi0xLjQKJeLjz9MK";

Guardrail Withholding() {
  Guardrail out = NoSecrets();
  out.action = Action::kWithhold;
  out.files = Files::kWithhold;
  out.rules = {"plans"};
  return out;
}

// The parts of a protocol, each with TEXT for its content.
struct Talker {
  std::string path;
  std::string request;
  std::string user;
  std::string text;
  std::string file;
  std::string result;
  std::string list;

  std::string Says(std::string_view words) const { return WithText(user, WithText(text, words)); }
  std::string Attaches() const { return WithText(user, WithText(file, kPdfBase64) + "," + WithText(text, "Read")); }
  // The request that the provider gets, or else the client's error.
  std::string Outcome(const std::string& messages, std::vector<Guardrail> guardrails = {Withholding()}) const {
    Rig rig(std::move(guardrails));
    const std::string sent = rig.Sent(path, WithText(request, messages));
    return sent.empty() ? rig.h.client : sent;
  }
};

std::vector<Talker> Talkers() {
  const std::string user = R"({"role":"user","content":[TEXT]})";
  return {
      {"/v1/chat/completions", R"({"model":"gpt-4o","messages":[TEXT]})", user, R"({"type":"text","text":"TEXT"})",
       R"({"type":"file","file":{"filename":"a.pdf","file_data":"data:application/pdf;base64,TEXT"}})",
       R"({"role":"tool","tool_call_id":"c","content":"TEXT"})", "messages"},
      {"/v1/messages", R"({"model":"claude","messages":[TEXT]})", user, R"({"type":"text","text":"TEXT"})",
       R"({"type":"document","title":"a.pdf","source":{"type":"base64","media_type":"application/pdf","data":"TEXT"}})",
       WithText(user, R"({"type":"tool_result","tool_use_id":"c","content":"TEXT"})"), "messages"},
      {"/v1/responses", R"({"model":"gpt-4o","input":[TEXT]})", user, R"({"type":"input_text","text":"TEXT"})",
       R"({"type":"input_file","filename":"a.pdf","file_data":"data:application/pdf;base64,TEXT"})",
       R"({"type":"function_call_output","call_id":"c","output":"TEXT"})", "input"},
      {"/v1beta/models/gemini:generateContent", R"({"contents":[TEXT]})", R"({"parts":[TEXT]})", R"({"text":"TEXT"})",
       R"({"inlineData":{"displayName":"a.pdf","mimeType":"application/pdf","data":"TEXT"}})",
       R"({"role":"user","parts":[{"functionResponse":{"name":"f","response":{"output":"TEXT"}}}]})", "contents"},
      {"/model/nova/converse", R"({"messages":[TEXT]})", user, R"({"text":"TEXT"})",
       R"({"document":{"format":"pdf","name":"a.pdf","source":{"bytes":"TEXT"}}})",
       WithText(user, R"({"toolResult":{"toolUseId":"c","content":[{"text":"TEXT"}]}})"), "messages"},
  };
}

TEST_CASE("a tool result or an earlier message is withheld, and the newest message is rejected") {
  const std::string notice =
      "[Withheld by guardrail 'no-secrets': this text matched the rule 'plans'. Tell the user what was withheld and "
      "why.]";
  for (const Talker& talker : Talkers()) {
    INFO(talker.path);
    const std::string merged = WithText(talker.user, talker.text + "," + WithText(talker.text, "Sorry"));
    for (const std::string& messages : {talker.Says("Hi") + "," + talker.result, talker.result,
                                        talker.Says("TEXT") + "," + talker.Says("Hi"), merged}) {
      CHECK(talker.Outcome(WithText(messages, "secret plan 7")) ==
            WithText(talker.request, WithText(messages, notice)));
    }
    const std::string newest = talker.Says("Hi") + "," + talker.Says("secret plan 7");
    for (const std::string& messages : {newest, newest + "," + talker.result}) {
      CHECK(Has(talker.Outcome(messages), "The rule 'plans' matched in " + talker.list + "[1]."));
      CHECK_FALSE(Has(talker.Outcome(messages), "plan 7"));
    }
  }
}

TEST_CASE("an earlier file becomes a text of its protocol, and the error for a new one names it") {
  const std::string notice =
      "[Withheld by guardrail 'no-secrets': this file cannot be checked. Convert it to plain text to read it. Tell the "
      "user what was withheld and why.]";
  for (const Talker& talker : Talkers()) {
    INFO(talker.path);
    const std::string without =
        WithText(talker.user, WithText(talker.text, notice) + "," + WithText(talker.text, "Read"));
    CHECK(talker.Outcome(talker.Attaches() + "," + talker.Says("Hi")) ==
          WithText(talker.request, without + "," + talker.Says("Hi")));
    CHECK(Has(talker.Outcome(talker.result + "," + talker.Attaches()), without));
    CHECK(Has(talker.Outcome(talker.Attaches()), "The PDF file 'a.pdf' in " + talker.list + "[0] cannot be checked."));
  }
}

TEST_CASE("files decides apart from on_error, and the strictest guardrail wins") {
  const Talker talker = Talkers().front();
  const auto with = [](Files files, bool block_on_error) {
    Guardrail out = NoSecrets();
    out.files = files;
    out.block_on_error = block_on_error;
    return out;
  };
  const std::string earlier = talker.Attaches() + "," + talker.Says("Hi");
  CHECK(Has(talker.Outcome(talker.Attaches(), {with(Files::kAllow, true)}), kPdfBase64));
  CHECK(Has(talker.Outcome(earlier, {with(Files::kAsOnError, false)}), kPdfBase64));
  CHECK(Has(talker.Outcome(earlier, {with(Files::kAsOnError, true)}), "on_error is block. The PDF file"));
  CHECK(Has(talker.Outcome(earlier, {Sensitive(), with(Files::kBlock, false)}), "guardrail_violation"));
  CHECK(Has(talker.Outcome(earlier, {Sensitive(), with(Files::kAllow, true)}), "[Withheld"));
  CHECK(Has(talker.Outcome(earlier, {Sensitive(), with(Files::kAsOnError, true)}), "[Withheld"));
}

TEST_CASE("a withheld file keeps its cache mark, and withheld arguments stay JSON") {
  const std::string result =
      R"({"role":"user","content":[{"type":"tool_result","tool_use_id":"c","content":[{"type":"document",)"
      R"("cache_control":{"type":"ephemeral"},)"
      R"("source":{"type":"base64","media_type":"application/pdf","data":"TEXT"}}]}]})";
  CHECK(Has(Talkers()[1].Outcome(WithText(result, kPdfBase64)),
            R"("content":[{"type":"text","cache_control":{"type":"ephemeral"},"text":"[Withheld)"));
  CHECK(Has(Talkers()[2].Outcome(R"({"type":"function_call","arguments":"{\"a\":\"secret plan 7\"}"})"),
            R"("arguments":"{\"withheld\":\"[Withheld)"));
}

TEST_CASE("a message that has passed before still counts as the newest one, and a file is withheld in every turn") {
  const Talker talker = Talkers().front();
  const std::string body = WithText(talker.request, talker.Attaches() + "," + talker.Says("secret plan 7") + "," +
                                                        talker.Says(std::string(300, 'a')));
  const auto plan =
      Compiler(std::string(CleanTexts::kSecretBytes, 's')).Compile({std::make_shared<Guardrail>(Withholding())}, false);
  for (int turn = 0; turn < 3; ++turn) {
    Workspace work;
    Report report;
    report.tenant = "key";
    std::optional<std::string> out;
    REQUIRE(CheckWhole(*plan, false, Form::kBody, body, work, out, report));
    CHECK_FALSE(Has(out.value_or(body), kPdfBase64));
    CHECK_FALSE(Has(out.value_or(body), "plan 7"));
  }
}

TEST_CASE("a request without messages is rejected, because a notice would silently change its result") {
  for (const std::string_view input : {R"("secret plan 7")", R"(["secret plan 7","b"])"}) {
    Rig rig({Withholding()});
    CHECK(rig.Sent("/v1/embeddings", WithText(R"({"model":"gpt-4o","input":TEXT})", input)).empty());
    CHECK(Has(rig.h.client, "matched in input"));
  }
}

}  // namespace
}  // namespace aurora::guard
