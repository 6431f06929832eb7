#include "dataplane/guardrails/engine/plan.h"

#include <utility>

#include "dataplane/guardrails/engine/patterns.h"
#include "dataplane/guardrails/engine/redactor.h"
#include "dataplane/guardrails/engine/restorer.h"
#include "dataplane/guardrails/engine/scanner.h"
#include "dataplane/guardrails/engine/unchecked.h"

namespace aurora::guard {
namespace {

// Stands for a guardrail that cannot run here: its patterns are too large, or a newer version has written it.
class Unusable final : public Stage {
 public:
  explicit Unusable(const Guardrail& guardrail) : guardrail_(guardrail) {}
  Finding Push(Flow&, std::string_view part, bool, std::string& out) const override {
    out += part;
    return {Result::kFailed, &guardrail_};
  }

 private:
  const Guardrail& guardrail_;
};

std::shared_ptr<const Stage> ScannerFor(const Guardrail& guardrail, bool output) {
  if (guardrail.detector == nullptr) {
    return std::make_shared<Unusable>(guardrail);
  }
  return std::make_shared<Scanner>(guardrail, output);
}

// Requires: `plan.output` does not restore yet.
std::shared_ptr<const Plan> BeforeTranslation(const Plan& plan) {
  auto before = std::make_shared<Plan>();
  before->guardrails = plan.guardrails;
  before->output.stages = plan.output.stages;
  before->output.judges = plan.output.judges;
  before->output.before_translation = true;
  return before;
}

}  // namespace

void Compiler::AddPatterns(const Group& group, bool streams, Checks& checks) {
  if (group.empty()) {
    return;
  }
  std::shared_ptr<const Stage>& known = patterns_[{group, streams}];
  if (known == nullptr) {
    known = Patterns::Compile(group, streams);
  }
  if (known == nullptr && group.size() == 1) {
    known = std::make_shared<Unusable>(*group[0]);
  }
  if (known != nullptr) {
    checks.stages.push_back(known);
    return;
  }
  for (const Guardrail* guardrail : group) {
    AddPatterns({guardrail}, streams, checks);
  }
}

void Compiler::AddChecks(const std::vector<GuardrailPtr>& guardrails, bool by_path, bool output, Checks& checks) {
  Group group;  // patterns that run one after the other
  for (const GuardrailPtr& guardrail : guardrails) {
    if (output ? !guardrail->output : !guardrail->input) {
      continue;
    }
    switch (guardrail->type) {
      case Type::kRegexBlock:
        if (!group.empty() &&
            (group.back()->spares_system != guardrail->spares_system || group.back()->action != guardrail->action ||
             (by_path && group.back()->user_path != guardrail->user_path))) {
          AddPatterns(std::exchange(group, {}), output, checks);
        }
        group.push_back(guardrail.get());
        break;
      case Type::kPiiRedact:
        AddPatterns(std::exchange(group, {}), output, checks);
        checks.stages.push_back(std::make_shared<Redactor>(
            *guardrail, !output && guardrail->restore ? Redactor::Mode::kNumbered : Redactor::Mode::kPlain));
        break;
      case Type::kSensitiveData:
        AddPatterns(std::exchange(group, {}), output, checks);
        checks.stages.push_back(ScannerFor(*guardrail, output));
        checks.reads_names = true;
        break;
      case Type::kLengthLimit:
        checks.lengths.push_back(guardrail.get());
        break;
      case Type::kLlmJudge:
      case Type::kWebhook:
      case Type::kRemote:
        checks.judges.push_back(guardrail.get());
        break;
      case Type::kUnknown:
        checks.stages.push_back(std::make_shared<Unusable>(*guardrail));
        break;
      case Type::kSystemPrompt:
        break;
    }
  }
  AddPatterns(group, output, checks);
}

std::shared_ptr<const Plan> Compiler::Compile(std::vector<GuardrailPtr> guardrails, bool by_path, std::string missing) {
  std::erase_if(guardrails, [](const GuardrailPtr& guardrail) { return !guardrail->enabled; });
  std::vector<std::shared_ptr<const Plan>> monitors;
  for (const GuardrailPtr& guardrail : guardrails) {
    for (const bool output : {false, true}) {
      if (guardrail->monitor && guardrail->Reads(output)) {
        monitors.push_back(CompileMonitor(*guardrail, output));
      }
    }
  }
  std::erase_if(guardrails, [](const GuardrailPtr& guardrail) { return guardrail->monitor; });
  const std::shared_ptr<Plan> plan = CompileEnforced(std::move(guardrails), by_path);
  plan->missing = std::move(missing);
  plan->monitors = std::move(monitors);
  return plan;
}

// It runs as if it were enforced, and its result is discarded. So it shows exactly what enforcing it would do.
std::shared_ptr<const Plan> Compiler::CompileMonitor(const Guardrail& guardrail, bool output) {
  std::shared_ptr<const Plan>& plan = monitors_[{&guardrail, output}];
  if (plan == nullptr) {
    auto alone = std::make_shared<Guardrail>(guardrail);
    alone->input = !output;
    alone->output = output;
    alone->restore = false;
    plan = CompileEnforced({std::move(alone)}, false);
  }
  return plan;
}

std::shared_ptr<Plan> Compiler::CompileEnforced(std::vector<GuardrailPtr> guardrails, bool by_path) {
  auto plan = std::make_shared<Plan>();
  plan->guardrails = std::move(guardrails);
  AddChecks(plan->guardrails, by_path, false, plan->input);
  AddChecks(plan->guardrails, by_path, true, plan->output);
  if (!secret_.empty() && !plan->input.stages.empty()) {  // only requests repeat their texts
    clean_ = clean_ == nullptr ? std::make_shared<CleanTexts>(secret_) : clean_;
    plan->input.clean = clean_;
    plan->input.number = ++plans_;
  }
  bool restores = false;
  const Guardrail* hashes = nullptr;
  for (const GuardrailPtr& guardrail : plan->guardrails) {
    if (guardrail->type == Type::kSystemPrompt) {
      plan->prompts.push_back(guardrail.get());
    }
    restores = restores || (guardrail->restore && guardrail->input);
    if (hashes == nullptr && guardrail->restore && guardrail->type != Type::kPiiRedact) {
      hashes = guardrail.get();
    }
    plan->remembers = plan->remembers || guardrail->Remembers();
    plan->numbers = plan->numbers || (guardrail->restore && guardrail->type == Type::kPiiRedact);
  }
  plan->only_restores = restores && plan->output.empty();
  if (!plan->output.stages.empty() || !plan->output.judges.empty()) {
    plan->before_translation = BeforeTranslation(*plan);
  }
  if (restores && plan->output.judges.empty()) {
    plan->output.stages.push_back(std::make_shared<Restorer>(hashes));
  } else if (restores) {  // judges must not read the originals
    auto last = std::make_shared<Plan>();
    last->output.stages.push_back(std::make_shared<Restorer>(hashes));
    last->output.indexes_corrected = true;
    plan->restoring = std::move(last);
  }
  return plan;
}

bool Report::Fail(const Guardrail& guardrail, std::string_view why) {
  if (!guardrail.block_on_error) {
    skipped = &guardrail;
    findings.MoveTo({});
    findings.Add(guardrail, "", model::Effect::kFailed);
    return true;
  }
  blocked = &guardrail;
  failed = true;
  cause = "Cause: " + std::string(why) + ", or ask your administrator for 'on_error: allow'.";
  return false;
}

size_t Checks::CountPassing(std::string_view text, const Traits& traits) const {
  WholeText whole(text, traits);
  size_t count = 0;
  while (count < stages.size() && (stages[count]->Spares(traits) || stages[count]->Passes(whole))) {
    ++count;
  }
  return count;
}

Filter::Filter(const Checks& checks, const Traits& traits, size_t passing, std::string_view name)
    : checks_(checks), traits_(traits), passing_(passing), flows_(checks.stages.size()) {
  for (Flow& flow : flows_) {
    flow.json = traits.json;
    flow.name = name;
  }
}

size_t Filter::held_bytes() const {
  size_t bytes = 0;
  for (const Flow& flow : flows_) {
    bytes += flow.text.size() - std::min(flow.context, flow.text.size());
  }
  return bytes;
}

bool Filter::Push(std::string_view part, bool last, std::string& out, Report& report) {
  constexpr size_t kKeptBytesMax = 256;
  std::string_view now = part;
  size_t turn = 0;
  for (size_t i = passing_; i < flows_.size() && (last || !now.empty()); ++i) {
    if (checks_.stages[i]->Spares(traits_)) {
      continue;
    }
    flows_[i].originals = &report.originals;
    flows_[i].findings = &report.findings;
    std::string& next = between_[turn++ % between_.size()];
    next.clear();
    const Finding finding = checks_.stages[i]->Push(flows_[i], now, last, next);
    switch (finding.result) {
      case Result::kPassed:
        break;
      case Result::kChanged:
        report.redacted = true;
        report.hid_text = report.hid_text || !finding.restored;
        report.changed_reasoning = report.changed_reasoning || traits_.thinking || traits_.reasoning;
        break;
      case Result::kFailed:
        if (!report.Fail(*finding.by, cause::kUnusable)) {
          return false;
        }
        break;
      case Result::kBlocked:
        report.Block(*finding.by, finding.rule);
        return false;
    }
    now = next;
  }
  out += now;
  for (std::string& text : between_) {
    if (text.capacity() > kKeptBytesMax) {
      std::string().swap(text);
    }
  }
  return true;
}

}  // namespace aurora::guard
