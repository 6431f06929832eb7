#include "dataplane/guardrails/engine/text_pass.h"

#include <memory>
#include <set>
#include <utility>

namespace aurora::guard {
namespace {

// Gives each whole text to a function, and lets through what that returns.
class EachText final : public Stage {
 public:
  using Change = std::function<std::string_view(std::string_view)>;
  explicit EachText(Change change) : change_(std::move(change)) {}

  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override {
    flow.text += part;
    if (last) {
      out += change_(flow.text);
      flow.text.clear();
    }
    return {};
  }

 private:
  Change change_;
};

void GoThrough(bool output, Form form, std::string_view content, EachText::Change change, Workspace& work,
               std::string& out) {
  Plan plan;
  (output ? plan.output : plan.input).stages.push_back(std::make_shared<EachText>(std::move(change)));
  Report report;
  (void)CheckWhole(plan, output, form, content, work, out, report);  // a plan without guardrails blocks nothing
}

}  // namespace

std::vector<std::string> TextsOf(bool output, Form form, std::string_view content, size_t bytes_max, Workspace& work,
                                 bool& all) {
  std::vector<std::string> texts;
  std::set<std::string, std::less<>> seen;
  size_t bytes = 0;
  std::string unchanged;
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
  GoThrough(output, form, content, take, work, unchanged);
  all = bytes <= bytes_max;
  return texts;
}

void ReplaceTexts(bool output, Form form, std::string_view content,
                  const std::map<std::string, std::string, std::less<>>& changes, Workspace& work, std::string& out) {
  const auto change = [&changes](std::string_view text) {
    const auto found = changes.find(text);
    return found == changes.end() ? text : std::string_view(found->second);
  };
  GoThrough(output, form, content, change, work, out);
}

}  // namespace aurora::guard
