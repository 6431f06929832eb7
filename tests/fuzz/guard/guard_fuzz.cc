// Guardrails on any content. The first byte chooses: a request, a response, a download, or the data of a stream's
// events, one a line. Laws: JSON stays JSON, and the output and the work are at most a constant times the bytes of the
// input. What is remembered of earlier requests changes no result.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "dataplane/guardrails/content/excerpt.h"
#include "dataplane/guardrails/content/transcript.h"
#include "dataplane/guardrails/engine/body_check.h"
#include "dataplane/guardrails/engine/passage.h"
#include "shared/base/check.h"
#include "tests/fuzz/linear.h"

namespace {

using aurora::guard::Form;
using aurora::guard::Guardrail;
using aurora::guard::Plan;
using aurora::guard::Type;

// A stream's text that was held back goes out in an event of its own, and a placeholder is longer than "1::1".
constexpr size_t kOutputFactor = 16;
constexpr size_t kOutputExtraBytes = 4096;

const Plan& ThePlan() {
  static const std::shared_ptr<const Plan> kPlan = [] {
    Guardrail patterns;
    patterns.name = "patterns";
    patterns.output = true;
    patterns.patterns = {"secret plan \\d+", "\\bdrop table\\b", "(a|c|g|t){20}x"};
    Guardrail pii;
    pii.name = "pii";
    pii.type = Type::kPiiRedact;
    pii.output = pii.restore = true;
    aurora::guard::Compiler compiler(std::string(aurora::guard::CleanTexts::kSecretBytes, 's'));
    return compiler.Compile({std::make_shared<Guardrail>(patterns), std::make_shared<Guardrail>(pii)}, false);
  }();
  return *kPlan;
}

const Plan& PlanOfActions() {
  static const std::shared_ptr<const Plan> kPlan = [] {
    Guardrail patterns = *ThePlan().guardrails.front();
    patterns.action = aurora::guard::Action::kWithhold;
    Guardrail sensitive;
    sensitive.type = Type::kSensitiveData;
    sensitive.detector =
        aurora::detect::Detector::Compile({.entities = {}, .allow = {}, .patterns = {{"p", "<[^>]{1,40}>"}}});
    sensitive.action = aurora::guard::Action::kRedact;
    sensitive.files = aurora::guard::Files::kWithhold;
    sensitive.output = sensitive.restore = true;
    return aurora::guard::Compiler().Compile(
        {std::make_shared<Guardrail>(patterns), std::make_shared<Guardrail>(sensitive)}, false);
  }();
  return *kPlan;
}

// The request is withheld and redacted, and then comes back as its own response.
void CheckActions(std::string_view request) {
  aurora::guard::Workspace work;
  aurora::guard::Report report;
  aurora::dialect::JsonTree tree;
  const bool json = tree.Parse(request) && tree.root().is_object();
  std::string content(request);
  for (const bool output : {false, true}) {
    aurora::guard::Passage passage(nullptr, PlanOfActions(), {.output = output}, content);
    if (passage.Run(work, report) != aurora::guard::Passage::State::kDone) {
      return;
    }
    content = std::string(passage.content());
    AURORA_CHECK(!json || tree.Parse(content));
  }
}

std::string EventsOf(std::string_view lines) {
  std::string events;
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(line.size() + 1, lines.size()));
    events.append("data: ").append(line).append("\n\n");
  }
  return events;
}

// Nothing is remembered for a request without a tenant.
void CompareWithRemembered(std::string_view request) {
  const auto check = [request](std::string_view tenant) {
    aurora::guard::Workspace work;
    aurora::guard::Report report;
    report.tenant = tenant;
    std::optional<std::string> changed;
    const bool passed = aurora::guard::CheckWhole(ThePlan(), false, Form::kBody, request, work, changed, report);
    return std::tuple(passed, changed, report.blocked, report.skipped);
  };
  const auto expected = check("");
  for (int turn = 0; turn < 3; ++turn) {
    AURORA_CHECK(check("team") == expected);
  }
}

void CheckInput(uint8_t choice, std::string_view input) {
  constexpr Form kForms[] = {Form::kBody, Form::kBody, Form::kStored, Form::kStream};
  const Form form = choice % 8 == 6 ? Form::kEvents : kForms[choice % 4];
  const std::string content = form == Form::kStream ? EventsOf(input) : std::string(input);
  aurora::guard::Workspace work;
  aurora::guard::Report report;
  std::optional<std::string> changed;
  const bool passed = aurora::guard::CheckWhole(ThePlan(), choice % 4 != 0, form, content, work, changed, report);
  const std::string out = changed.value_or("");
  AURORA_CHECK(out.size() <= kOutputFactor * content.size() + kOutputExtraBytes);
  aurora::dialect::JsonTree tree;
  AURORA_CHECK(!passed || out.empty() || form == Form::kStream || !tree.Parse(content) || tree.Parse(out));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) {
    aurora::fuzz::CheckLinear({reinterpret_cast<const char*>(data) + 1, size - 1},
                              [data](std::string_view input) { CheckInput(data[0], input); });
  }
  if (size > 0 && data[0] % 4 == 0) {
    CheckActions({reinterpret_cast<const char*>(data) + 1, size - 1});
    CompareWithRemembered({reinterpret_cast<const char*>(data) + 1, size - 1});
  }
  if (aurora::dialect::JsonTree tree; size > 0 && tree.Parse({reinterpret_cast<const char*>(data) + 1, size - 1})) {
    aurora::guard::MessageParts parts(data[0]);
    parts.ReadResponse(tree.root());
    const size_t bytes_max = 768 + data[0];
    const std::string excerpt = aurora::guard::ExcerptOfRequest(tree.root(), bytes_max);
    AURORA_CHECK(excerpt.size() <= bytes_max);
    for (const std::string& json : {excerpt, parts.Output([](std::string_view text) { return std::string(text); }),
                                    aurora::guard::TranscribeRequest(tree.root(), data[0]).input}) {
      AURORA_CHECK(json.empty() || aurora::dialect::JsonTree().Parse(json));
    }
  }
  return 0;
}
