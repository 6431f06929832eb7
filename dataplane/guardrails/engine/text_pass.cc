#include "dataplane/guardrails/engine/text_pass.h"

#include <memory>
#include <set>
#include <utility>

#include "dataplane/guardrails/engine/hiding.h"
#include "dataplane/guardrails/engine/redactor.h"

namespace aurora::guard {
namespace {

// Gives each whole text to a function, which appends what may go on.
class EachText final : public Stage {
 public:
  using Change = std::function<Finding(Flow& flow, std::string_view text, std::string& out)>;
  explicit EachText(Change change) : change_(std::move(change)) {}

  bool Spares(const Traits& traits) const override { return traits.keyword; }
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override {
    flow.text += part;
    if (!last) {
      return {};
    }
    const std::string text = std::exchange(flow.text, {});
    return change_(flow, text, out);
  }

 private:
  Change change_;
};

// The spans are positions in the decoded text.
void HideSpans(const Guardrail& by, bool restores, const RemoteResult::OfText& result, Flow& flow, Hiding hiding) {
  for (const RemoteResult::Span& span : result.spans) {
    hiding.KeepUpTo(span.begin);
    hiding.HideUpTo(span.end, span.rule, restores ? &by : nullptr);
    flow.findings->Add(by, span.rule, model::Effect::kRedacted);
  }
  hiding.KeepUpTo(flow.text.size());
  flow.text.clear();
}

}  // namespace

bool TextPass::Run(std::shared_ptr<const Stage> stage, std::string_view content, std::optional<std::string>& out,
                   Report& report) {
  Plan plan;
  plan.guardrails = plan_.guardrails;  // they decide about what cannot be read
  plan.input.authors = authors_;
  plan.output.rereading = &rereading_;
  plan.output.indexes_corrected = true;
  plan.output.before_translation = plan_.output.before_translation;
  (output_ ? plan.output : plan.input).stages.push_back(std::move(stage));
  return CheckWhole(plan, output_, form_, content, work_, out, report);
}

// A text ends where the next one begins, which keeps their order. Only the rest of the stream shows whether it resumes,
// as it does if a filter has held back its end. The pass is then repeated, and does not cut that text.
bool TextPass::WithWholeTexts(const std::function<bool()>& pass) {
  return pass() && (rereading_.resumed.empty() || pass());
}

bool TextPass::Collect(std::string_view content, size_t bytes_max, std::vector<std::string>& texts, bool& all) {
  std::set<std::string, std::less<>> seen;
  size_t bytes = 0;
  const auto take = [&](Flow&, std::string_view text, std::string& out) {
    const bool judged = report_.judged != nullptr && report_.judged->contains(text);
    if (!text.empty() && !judged && bytes <= bytes_max && !seen.contains(text)) {
      bytes += text.size();
      if (bytes <= bytes_max) {
        seen.emplace(text);
        texts.emplace_back(text);
      }
    }
    out += text;
    return Finding();
  };
  const bool passed = WithWholeTexts([&] {
    texts.clear();
    seen.clear();
    bytes = 0;
    std::optional<std::string> unused;
    Report own;  // most of it does not concern the request
    own.embeds = report_.embeds;
    own.files = report_.files;
    const bool read = Run(std::make_shared<EachText>(take), content, unused, own);
    report_.skipped = own.skipped == nullptr ? report_.skipped : own.skipped;
    report_.blocked = own.blocked;
    report_.failed = own.failed;
    report_.cause = own.cause;
    report_.named_cause = own.named_cause;
    return read;
  });
  all = bytes <= bytes_max;
  return passed;
}

bool TextPass::Apply(const Guardrail& guardrail, const Results& results, std::string_view content,
                     std::optional<std::string>& out) {
  const bool restores = guardrail.restore && !output_;
  const auto change = [&](Flow& flow, std::string_view text, std::string& changed) -> Finding {
    const auto found = results.find(text);
    if (found == results.end() || (restores && flow.originals->for_tool() && !found->second->spans.empty())) {
      changed += text;
      return {};
    }
    const RemoteResult::OfText& result = *found->second;
    if (result.replacement.has_value()) {
      changed += *result.replacement;
      flow.findings->Add(guardrail, "", model::Effect::kRedacted);
    } else if (!result.spans.empty() && guardrail.action == Action::kRedact) {
      HideSpans(guardrail, restores, result, flow, Hiding(flow, text, changed));
    } else {
      const std::string& rule = result.spans.empty() ? result.rule : result.spans.front().rule;
      return {.result = Result::kBlocked, .by = &guardrail, .rule = rule};
    }
    return {.result = Result::kChanged, .by = &guardrail};
  };
  report_.hid_text = true;  // a citation may precede the end of the text that it quotes
  return WithWholeTexts([&] {
    out.reset();
    return Run(std::make_shared<EachText>(change), content, out, report_);
  });
}

bool TextPass::TakeOutOriginals(std::string_view request, std::optional<std::string>& out) {
  const Guardrail unnamed;  // it blocks nothing, so the report does not refer to it
  return Run(std::make_shared<Redactor>(unnamed, Redactor::Mode::kKnown), request, out, report_);
}

}  // namespace aurora::guard
