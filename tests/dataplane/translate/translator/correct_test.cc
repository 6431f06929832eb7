// What follows from a provider's 400, and what a model gets that is newer than the rules.
#include "dataplane/translate/translator/correct.h"

#include <fstream>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/translate/translator/fit.h"
#include "shared/provider/capability_rules.h"
#include "tests/dataplane/translate/translator/exchange.h"
#include "tests/support/test.h"

namespace aurora::dialect {
namespace {

struct Rejected {
  Protocol protocol;
  std::string_view body;
  std::string_view error;  // a message, or a whole body
  std::string_view corrected = {};
};

std::vector<Correction> CorrectionsOf(const Rejected& row) {
  std::string error = R"({"error":{"message":")";
  AppendEscaped(error, row.error);
  error += R"("}})";
  return Diagnose({row.protocol, row.body}, {}, row.error.starts_with('{') ? row.error : error);
}

std::string Corrected(const Rejected& row) {
  const std::vector<Correction> corrections = CorrectionsOf(row);
  TranslatedRequest request;
  request.body = row.body;
  Correct({.protocol = row.protocol, .corrections = corrections}, request);
  CHECK(request.dropped.empty() == (request.body == row.body));
  return request.body;
}

TEST_CASE("the parameter that an error names is corrected, and nothing else") {
  for (const Rejected& row : std::vector<Rejected>{
           {C, R"({ "temperature" : 0 , "top_p":1})", "'temperature' does not support 0 with this model.",
            R"({  "top_p":1})"},
           {C, R"({"a":{"top_p":1},"top_p":1})", R"({"error":{"code":"unsupported_value","param":"top_p"}})",
            R"({"a":{"top_p":1}})"},
           {C, R"({"presence_penalty":1})", R"({"error":"Model does not support parameter presencePenalty."})", "{}"},
           {C, R"({"max_tokens":9})", "'max_tokens' is not supported. Use 'max_completion_tokens' instead.",
            R"({"max_completion_tokens":9})"},
           {C, R"({"max_tokens":9,"max_completion_tokens":99})", "Unsupported parameter: 'max_tokens'",
            R"({"max_completion_tokens":9})"},
           {C, R"({"max_completion_tokens":9})",
            R"({"detail":[{"loc":["body","max_completion_tokens"],"msg":"Extra inputs are not permitted"}]})",
            R"({"max_tokens":9})"},
           {C, R"({"max_completion_tokens":9999})",
            "max_tokens is too large: 9999. This model supports at most 4096 completion tokens",
            R"({"max_completion_tokens":4096})"},
           {C, R"({"reasoning_effort":"low"})", "Unrecognized request argument supplied: reasoning_effort", "{}"},
           {R, R"({"reasoning":{"effort":"max"}})",
            R"({"error":{"message":"Supported values are: 'none', 'low' and 'xhigh'.","param":"reasoning.effort"}})",
            R"({"reasoning":{"effort":"xhigh"}})"},
           {R, R"({"reasoning":{"effort":"none"}})",
            "Unsupported value: 'none' is not supported with 'gpt-9-max'. Supported values are: 'medium', 'high'.",
            R"({"reasoning":{"effort":"medium"}})"},
           {A, R"({"output_config":{"effort":"xhigh"}})",
            "This model does not support effort level 'xhigh'. Supported levels: high, low, max, medium.",
            R"({"output_config":{"effort":"high"}})"},
           {A, R"({"temperature":0,"top_p":1})", "`temperature` and `top_p` cannot both be specified.",
            R"({"temperature":0})"},
           {A, R"({"temperature":0,"thinking":{"type":"adaptive"}})",
            "`temperature` may only be set to 1 when thinking is enabled or in adaptive mode.",
            R"({"thinking":{"type":"adaptive"}})"},
           {A, R"({"max_tokens":99999})", "max_tokens: 99999 > 64000, which is the maximum allowed",
            R"({"max_tokens":64000})"},
           {A, R"({"thinking":{"type":"enabled"},"output_config":{"effort":"low"}})",
            "thinking.type.enabled is not supported. Use thinking.type.adaptive and output_config.effort.",
            R"({"thinking":{"type":"adaptive","display":"summarized"},"output_config":{"effort":"low"}})"},
           {A, R"({"thinking":{"type":"adaptive"},"max_tokens":4000})",
            "adaptive thinking is not supported on this model",
            R"({"thinking":{"type":"enabled","budget_tokens":2000},"max_tokens":4000})"},
           {A, R"({"thinking":{"type":"disabled"},"output_config":{"effort":"max"}})",
            "Thinking cannot be disabled at effort 'max'.",
            R"({"thinking":{"type":"disabled"},"output_config":{"effort":"high"}})"},
           {A, R"({"anthropic_beta":["a-1","a-1-b"]})", "Unexpected value(s) `a-1-b` for the `anthropic-beta` header.",
            R"({"anthropic_beta":["a-1"]})"},
           {B, R"({"inferenceConfig":{"topP":1}})", R"({"message":"This model doesn't support the topP field."})",
            R"({"inferenceConfig":{}})"},
           {G, R"({"generationConfig":{"maxOutputTokens":9999}})",
            "It has a maxOutputTokens value of 9999 but the supported range is from 1 (inclusive) to 8193 (exclusive).",
            R"({"generationConfig":{"maxOutputTokens":8192}})"},
       }) {
    INFO(row.error);
    CHECK(Corrected(row) == row.corrected);
  }
}

TEST_CASE("a restriction, a malformed value and a quoted name are not corrected") {
  for (const Rejected& row : std::vector<Rejected>{
           {R, R"({"max_output_tokens":9})", "Unsupported parameter: max_output_tokens"},
           {R, R"({"max_output_tokens":9})", "Invalid 'max_output_tokens': Expected a value >= 16."},
           {A, R"({"max_tokens":9})", "max_tokens is not supported"},
           {C, R"({"stop":["x"]})", "Unsupported parameter: 'stop'"},
           {C, R"({"store":false})", "Unsupported parameter: 'store'"},
           {C, R"({"parallel_tool_calls":false})", "Unsupported parameter: 'parallel_tool_calls'"},
           {A, R"({"output_config":{"task_budget":{}}})", "output_config.task_budget: Extra inputs are not permitted"},
           {A, R"({"thinking":{"type":"adaptive"}})",
            "Adaptive thinking is not supported when tool_choice forces tool use."},
           {A, R"({"thinking":{"type":"adaptive"}})", "messages.1.content.0: `thinking` blocks cannot be modified."},
           {A, R"({"max_tokens":9000})", "input length and `max_tokens` exceed context limit: 7000 + 9000 > 8000"},
           {C, R"({"temperature":7})", "Unsupported value of 'temperature'"},
           {C, R"({"temperature":"hot"})", "Unsupported value of 'temperature'"},
           {C, R"({"reasoning_effort":"hihg"})", "reasoning_effort must be one of low, high"},
           {C, R"({"temperature":0})", "Invalid schema for function 'f': 'temperature' is not permitted."},
           {C, R"({"temperature":0})", R"({"error":{"message":"temperature is unknown","param":"metadata"}})"},
           {C, R"({"n":1})", "Unsupported parameter: 'temperature'"},
           {C, R"({"temperature":0})", "{temperature is unsupported"},
       }) {
    INFO(row.error);
    CHECK(CorrectionsOf(row).empty());
  }
}

TEST_CASE("a correction does not apply where other settings may make the value valid") {
  const Correction reasons = CorrectionsOf({C, R"({"temperature":0})", "Unsupported: temperature"}).at(0);
  CHECK(Applies(reasons, {C, R"({"n":1,"temperature":0})"}));
  CHECK_FALSE(Applies(reasons, {C, R"({"temperature":0,"reasoning_effort":"none"})"}));

  const Correction both = CorrectionsOf({A, R"({"temperature":0,"top_p":1})", "top_p is not allowed"}).at(0);
  CHECK_FALSE(Applies(both, {A, R"({"top_p":1})"}));
}

TEST_CASE("a system message becomes the user's in its place, unless it withdraws a tool") {
  constexpr std::string_view kError = "role 'system' is not supported on this model";
  CHECK(Corrected({A,
                   R"({"tools":[{"name":"f","defer_loading":true}],"messages":[)"
                   R"({"role":"system","content":"Old","clear_at":"next_user_message"},{"role":"user"},)"
                   R"({"role" : "system","content":[{"type":"text","text":"New","cache_control":{}},)"
                   R"({"type":"tool_addition","tool":{"type":"tool_reference","name":"f"}}]}]})",
                   kError}) == R"({"tools":[{"name":"f"}],"messages":[{"role":"user"},{"role":"user","content":[)"
                               R"({"type":"text","text":"[System message]\nNew","cache_control":{}}]}]})");

  constexpr std::string_view kRemoval = R"({"messages":[{"role":"system","content":[{"type":"tool_removal"}]}]})";
  CHECK(Corrected({A, kRemoval, kError}) == kRemoval);
}

TEST_CASE("only a model that is known to reject a forced tool gets the gateway's own error") {
  constexpr std::string_view kForced = R"({"messages":[{"role":"user","content":"Hi"}],"tool_choice":"required",)"
                                       R"("tools":[{"type":"function","function":{"name":"f"}}]})";
  for (const std::string_view model : {"claude-fable-5", "claude-mythos-5", "claude-opus-9"}) {
    CHECK(Exchange(C, A, model, "anthropic").Ask(kForced).find(R"({"type":"any"})") != std::string::npos);
  }
  CHECK(Exchange(C, A, "claude-fable-5-1", "anthropic").Ask(kForced) == "400 tool_choice");
}

TEST_CASE("a level that only the catalog lacks is left to the provider, but an operator's levels are applied") {
  constexpr std::string_view kBody = R"({"reasoning":{"effort":"max"}})";
  const std::vector<std::string> levels = {"low", "high"};
  const std::vector<std::string> overrides = {"reasoning_levels=low+high"};
  for (const std::string_view model : {"gpt-5.6", "gpt-5.6-sol", "gpt-6-astra", "gpt-9"}) {
    INFO(model);
    CHECK_FALSE(MayNeedFitting(R, provider::CapabilitiesOf(TypeOf(R), model, {levels}), kBody, kBody));
    CHECK(MayNeedFitting(R, provider::CapabilitiesOf(TypeOf(R), model, {levels, overrides}), kBody, kBody));
  }
}

// The rules before GPT-5.6, Claude 5 and Gemini 3.5. Those that mark later versions as unknown stay.
std::vector<provider::CapabilityRule> WithoutNewest(std::span<const provider::CapabilityRule> rules) {
  std::vector<provider::CapabilityRule> older(rules.begin(), rules.end());
  std::erase_if(older, [](const provider::CapabilityRule& rule) {
    const bool newest = (rule.family == "gpt-" && rule.from >= 56) || (rule.family == "claude" && rule.from >= 50) ||
                        (rule.family == "gemini" && rule.from >= 35);
    return newest && rule.set != "inherited=true";
  });
  return older;
}

TEST_CASE("without the rules for the newest generations, their accepted requests are not changed") {
  const std::vector<provider::CapabilityRule> families = WithoutNewest(provider::FamilyRules());
  const std::vector<provider::CapabilityRule> providers = WithoutNewest(provider::ProviderRules());
  std::ifstream file("tests/e2e/support/newest/requests.jsonl");
  int wrong_guesses = 0;
  for (std::string line; std::getline(file, line);) {
    INFO(line);
    JsonTree tree;
    REQUIRE(tree.Parse(line));
    const std::string_view name = tree.root()["protocol"].text();
    const Protocol protocol = name == "chat" ? C : name == "responses" ? R : name == "messages" ? A : G;
    const std::string_view body = tree.root()["body"].raw();
    Capabilities capabilities =
        provider::CapabilitiesByRules({families, providers}, TypeOf(protocol), tree.root()["model"].text(), {});
    CHECK_FALSE(MayNeedFitting(protocol, capabilities, body, body));
    CHECK_FALSE(MayNeedAdapting(protocol, capabilities, body));

    capabilities.adapt_relayed = Capabilities::Relayed::kAdapted;
    wrong_guesses += MayNeedFitting(protocol, capabilities, body, body) ? 1 : 0;
  }
  CHECK(wrong_guesses >= 2);  // The older rules alone would have changed them.
}

}  // namespace
}  // namespace aurora::dialect
