// Where the text of a system_prompt goes, in each protocol.
#include "dataplane/guardrails/engine/prompt.h"

#include <string>

#include "tests/support/test.h"

namespace aurora::guard {
namespace {

std::string With(dialect::Protocol protocol, std::string_view body,
                 const std::vector<std::pair<PromptMode, std::string>>& prompts) {
  std::vector<Guardrail> guardrails;
  for (auto& [mode, text] : prompts) {
    Guardrail& guardrail = guardrails.emplace_back();
    guardrail.type = Type::kSystemPrompt;
    guardrail.mode = mode;
    guardrail.text = text;
  }
  std::vector<const Guardrail*> pointers;
  for (const Guardrail& guardrail : guardrails) {
    pointers.push_back(&guardrail);
  }
  dialect::JsonTree json;
  REQUIRE(json.Parse(body));
  Edits edits;
  if (!AddPrompts(pointers, protocol, json.root(), edits)) {
    return "no place";
  }
  std::string out;
  edits.Apply(body, out);
  REQUIRE(json.Parse(out));
  return out;
}

struct PromptCase {
  dialect::Protocol protocol;
  std::string body;
  std::string inject, prepend, append, replace;
};

constexpr auto kChat = dialect::Protocol::kChat;
constexpr auto kResponses = dialect::Protocol::kResponses;
constexpr auto kMessages = dialect::Protocol::kMessages;
constexpr auto kGemini = dialect::Protocol::kGemini;
constexpr auto kConverse = dialect::Protocol::kConverse;
constexpr auto kCohere = dialect::Protocol::kCohere;

}  // namespace

TEST_CASE("a system prompt goes where the protocol wants it, and the rest of the body stays as it came") {
  const PromptCase cases[] = {
      {kChat, R"({ "messages": [ {"role":"user","content":"hi"} ] })",
       R"({ "messages": [{"role":"system","content":"S\"1"}, {"role":"user","content":"hi"} ] })",
       R"({ "messages": [{"role":"system","content":"S\"1"}, {"role":"user","content":"hi"} ] })",
       R"({ "messages": [{"role":"system","content":"S\"1"}, {"role":"user","content":"hi"} ] })",
       R"({ "messages": [{"role":"system","content":"S\"1"}, {"role":"user","content":"hi"} ] })"},
      {kChat, R"({"messages":[{"role":"developer","content":"own"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"developer","content":"own"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"developer","content":"S\"1\n\nown"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"developer","content":"own\n\nS\"1"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"developer","content":"S\"1"},{"role":"user","content":"hi"}]})"},
      {kChat,
       R"({"messages":[{"role":"system","content":[{"type":"text","text":"a"}]},{"role":"user","content":"hi"},)"
       R"({"role":"system","content":"b"}]})",
       R"({"messages":[{"role":"system","content":[{"type":"text","text":"a"}]},{"role":"user","content":"hi"},)"
       R"({"role":"system","content":"b"}]})",
       R"({"messages":[{"role":"system","content":[{"type":"text","text":"S\"1"},{"type":"text","text":"a"}]},)"
       R"({"role":"user","content":"hi"},{"role":"system","content":"b"}]})",
       R"({"messages":[{"role":"system","content":[{"type":"text","text":"a"}]},{"role":"user","content":"hi"},)"
       R"({"role":"system","content":"b\n\nS\"1"}]})",
       R"({"messages":[{"role":"system","content":"S\"1"},{"role":"user","content":"hi"}]})"},
      {kMessages, R"({"model":"c","messages":[]})", R"({"system":"S\"1","model":"c","messages":[]})",
       R"({"system":"S\"1","model":"c","messages":[]})", R"({"system":"S\"1","model":"c","messages":[]})",
       R"({"system":"S\"1","model":"c","messages":[]})"},
      {kMessages, R"({"system":[{"type":"text","text":"own","cache_control":{"type":"ephemeral"}}]})",
       R"({"system":[{"type":"text","text":"own","cache_control":{"type":"ephemeral"}}]})",
       R"({"system":[{"type":"text","text":"S\"1"},{"type":"text","text":"own",)"
       R"("cache_control":{"type":"ephemeral"}}]})",
       R"({"system":[{"type":"text","text":"own","cache_control":{"type":"ephemeral"}},{"type":"text",)"
       R"("text":"S\"1"}]})",
       R"({"system":"S\"1"})"},
      {kResponses, R"({"input":"hi"})", R"({"instructions":"S\"1","input":"hi"})",
       R"({"instructions":"S\"1","input":"hi"})", R"({"instructions":"S\"1","input":"hi"})",
       R"({"instructions":"S\"1","input":"hi"})"},
      {kResponses,
       R"({"instructions":"own","input":[{"role":"system","content":"sys"},{"role":"user","content":"hi"}]})",
       R"({"instructions":"own","input":[{"role":"system","content":"sys"},{"role":"user","content":"hi"}]})",
       R"({"instructions":"S\"1\n\nown","input":[{"role":"system","content":"sys"},{"role":"user","content":"hi"}]})",
       R"({"instructions":"own","input":[{"role":"system","content":"sys\n\nS\"1"},{"role":"user","content":"hi"}]})",
       R"({"instructions":"S\"1","input":[{"role":"user","content":"hi"}]})"},
      {kGemini, R"({"contents":[]})", R"({"systemInstruction":{"parts":[{"text":"S\"1"}]},"contents":[]})",
       R"({"systemInstruction":{"parts":[{"text":"S\"1"}]},"contents":[]})",
       R"({"systemInstruction":{"parts":[{"text":"S\"1"}]},"contents":[]})",
       R"({"systemInstruction":{"parts":[{"text":"S\"1"}]},"contents":[]})"},
      {kGemini, R"({"system_instruction":{"parts":[{"text":"own"}]}})",
       R"({"system_instruction":{"parts":[{"text":"own"}]}})",
       R"({"system_instruction":{"parts":[{"text":"S\"1"},{"text":"own"}]}})",
       R"({"system_instruction":{"parts":[{"text":"own"},{"text":"S\"1"}]}})",
       R"({"system_instruction":{"parts":[{"text":"S\"1"}]}})"},
      {kConverse, R"({"messages":[]})", R"({"system":[{"text":"S\"1"}],"messages":[]})",
       R"({"system":[{"text":"S\"1"}],"messages":[]})", R"({"system":[{"text":"S\"1"}],"messages":[]})",
       R"({"system":[{"text":"S\"1"}],"messages":[]})"},
      {kConverse, R"({"system":[{"text":"own"}]})", R"({"system":[{"text":"own"}]})",
       R"({"system":[{"text":"S\"1"},{"text":"own"}]})", R"({"system":[{"text":"own"},{"text":"S\"1"}]})",
       R"({"system":[{"text":"S\"1"}]})"},
      {kCohere, R"({"messages":[{"role":"system","content":"own"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"system","content":"own"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"system","content":"S\"1\n\nown"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"system","content":"own\n\nS\"1"},{"role":"user","content":"hi"}]})",
       R"({"messages":[{"role":"system","content":"S\"1"},{"role":"user","content":"hi"}]})"},
  };
  for (const PromptCase& c : cases) {
    INFO(c.body);
    CHECK(With(c.protocol, c.body, {{PromptMode::kInject, "S\"1"}}) == c.inject);
    CHECK(With(c.protocol, c.body, {{PromptMode::kPrepend, "S\"1"}}) == c.prepend);
    CHECK(With(c.protocol, c.body, {{PromptMode::kAppend, "S\"1"}}) == c.append);
    CHECK(With(c.protocol, c.body, {{PromptMode::kReplace, "S\"1"}}) == c.replace);
  }
}

TEST_CASE("several system prompts go in one after the other") {
  const std::string body = R"({"messages":[{"role":"system","content":"own"}]})";
  CHECK(With(kChat, body, {{PromptMode::kPrepend, "a"}, {PromptMode::kAppend, "b"}, {PromptMode::kPrepend, "c"}}) ==
        R"({"messages":[{"role":"system","content":"c\n\na\n\nown\n\nb"}]})");
  CHECK(With(kChat, body, {{PromptMode::kPrepend, "a"}, {PromptMode::kReplace, "b"}, {PromptMode::kAppend, "c"}}) ==
        R"({"messages":[{"role":"system","content":"b\n\nc"}]})");
}

TEST_CASE("a body that a provider may read in another way has no sure place for a system prompt") {
  for (const std::string_view body :
       {R"({"messages":[],"messages":[]})", R"({"messages":[],"m\u0065ssages":[]})", R"({"messages":[],"Messages":[]})",
        R"({"messages":[{"role":"syst\u0065m"}]})", R"({"messages":[{"role":"user","role":"system"}]})",
        R"({"messages":[{"role":"system","content":"a","content":"b"}]})", R"({"messages":"x"})", "[]",
        R"({"messages":[{"role":"system","content":5}]})"}) {
    INFO(body);
    CHECK(With(kChat, body, {{PromptMode::kAppend, "a"}}) == "no place");
  }
  CHECK(With(kGemini, R"({"system_instruction":{"parts":[]},"systemInstruction":{"parts":[]}})",
             {{PromptMode::kInject, "a"}}) == "no place");
}

}  // namespace aurora::guard
