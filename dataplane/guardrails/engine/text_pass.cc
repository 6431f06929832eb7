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

std::optional<std::string> GoThrough(bool output, Form form, std::string_view content, EachText::Change change,
                                     bool replaces, Workspace& work) {
  Plan plan;
  (output ? plan.output : plan.input).stages.push_back(std::make_shared<EachText>(std::move(change)));
  Report report;
  report.hid_text = replaces;  // a citation may precede the end of the text that it quotes
  std::optional<std::string> out;
  (void)CheckWhole(plan, output, form, content, work, out, report);  // a plan without guardrails blocks nothing
  return out;
}

}  // namespace

std::vector<std::string> TextsOf(bool output, Form form, std::string_view content, size_t bytes_max, Workspace& work,
                                 bool& all) {
  std::vector<std::string> texts;
  std::set<std::string, std::less<>> seen;
  size_t bytes = 0;
  const auto take = [&](std::string_view text) {
    if (!text.empty() && bytes <= bytes_max && !seen.contains(text)) {
      bytes += text.size();
      if (bytes <= bytes_max) {
        seen.emplace(text);
        texts.emplace_back(text);
      }
    }
    return text;
  };
  GoThrough(output, form, content, take, false, work);
  all = bytes <= bytes_max;
  return texts;
}

std::optional<std::string> ReplaceTexts(bool output, Form form, std::string_view content,
                                        const std::map<std::string, std::string, std::less<>>& changes,
                                        Workspace& work) {
  const auto change = [&changes](std::string_view text) {
    const auto found = changes.find(text);
    return found == changes.end() ? text : std::string_view(found->second);
  };
  return GoThrough(output, form, content, change, true, work);
}

std::optional<std::string> TakeOutOriginals(std::string_view request, Workspace& work, Report& report) {
  const Guardrail unnamed;  // it blocks nothing, so the report does not refer to it
  Plan plan;
  plan.input.stages.push_back(std::make_shared<Redactor>(unnamed, Redactor::Mode::kKnown));
  std::optional<std::string> out;
  (void)CheckWhole(plan, false, Form::kBody, request, work, out, report);
  return out;
}

}  // namespace aurora::guard
