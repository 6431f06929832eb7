#include "dataplane/guardrails/engine/text_pass.h"

#include <memory>
#include <set>
#include <utility>

#include "dataplane/guardrails/engine/redactor.h"

namespace aurora::guard {
namespace {

// Gives each whole text to a function, and lets through what that returns.
class EachText final : public Stage {
 public:
  using Change = std::function<std::string_view(std::string_view)>;
  explicit EachText(Change change) : change_(std::move(change)) {}

  bool Spares(const Traits& traits) const override { return traits.keyword; }
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override {
    flow.text += part;
    if (!last) {
      return {};
    }
    const std::string text = std::exchange(flow.text, {});
    const std::string_view changed = change_(text);
    out += changed;
    return {changed == text ? Result::kPassed : Result::kChanged};
  }

 private:
  Change change_;
};

}  // namespace

bool TextPass::Run(std::shared_ptr<const Stage> stage, std::string_view content, std::optional<std::string>& out,
                   Report& report) {
  Plan plan;
  plan.guardrails = plan_.guardrails;  // they decide about what cannot be read
  plan.output.rereading = &rereading_;
  plan.output.indexes_corrected = true;
  plan.output.before_translation = plan_.output.before_translation;
  (output_ ? plan.output : plan.input).stages.push_back(std::move(stage));
  return CheckWhole(plan, output_, form_, content, work_, out, report);
}

bool TextPass::ForEachText(EachText::Change change, bool replaces, std::string_view content,
                           std::optional<std::string>& out) {
  Report own;               // most of it does not concern the request
  own.hid_text = replaces;  // a citation may precede the end of the text that it quotes
  const bool passed = Run(std::make_shared<EachText>(std::move(change)), content, out, own);
  report_.changed_reasoning = report_.changed_reasoning || own.changed_reasoning;
  const Guardrail* const failed = own.blocked != nullptr ? own.blocked : own.skipped;
  return (failed == nullptr || report_.Fail(*failed)) && passed;
}

// A text ends where the next one begins, which keeps their order. Only the rest of the stream shows whether it resumes,
// as it does if a filter has held back its end. The pass is then repeated, and does not cut that text.
bool TextPass::WithWholeTexts(const std::function<bool()>& pass) {
  return pass() && (rereading_.resumed.empty() || pass());
}

bool TextPass::Collect(std::string_view content, size_t bytes_max, std::vector<std::string>& texts, bool& all) {
  std::set<std::string, std::less<>> seen;
  size_t bytes = 0;
  const auto take = [&](std::string_view text) {
    const bool judged = report_.judged != nullptr && report_.judged->contains(text);
    if (!text.empty() && !judged && bytes <= bytes_max && !seen.contains(text)) {
      bytes += text.size();
      if (bytes <= bytes_max) {
        seen.emplace(text);
        texts.emplace_back(text);
      }
    }
    return text;
  };
  const bool passed = WithWholeTexts([&] {
    texts.clear();
    seen.clear();
    bytes = 0;
    std::optional<std::string> unused;
    return ForEachText(take, false, content, unused);
  });
  all = bytes <= bytes_max;
  return passed;
}

bool TextPass::Replace(std::string_view content, const std::map<std::string, std::string, std::less<>>& changes,
                       std::optional<std::string>& out) {
  const auto change = [&changes](std::string_view text) {
    const auto found = changes.find(text);
    return found == changes.end() ? text : std::string_view(found->second);
  };
  return WithWholeTexts([&] {
    out.reset();
    return ForEachText(change, true, content, out);
  });
}

bool TextPass::TakeOutOriginals(std::string_view request, std::optional<std::string>& out) {
  const Guardrail unnamed;  // it blocks nothing, so the report does not refer to it
  return Run(std::make_shared<Redactor>(unnamed, Redactor::Mode::kKnown), request, out, report_);
}

}  // namespace aurora::guard
