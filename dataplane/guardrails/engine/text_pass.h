// TextPass: goes through the texts of a request or an answer that has been checked. Each is given whole, also if it is
// spread over the events of a stream and other texts stand between its pieces. Thread: one at a time.
// Errors: an earlier replacement can have made a part of the content unreadable. The plan's on_error then applies as
// in the first check, so a method returns false if a guardrail blocks the content, as the report says.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/guardrails/engine/body_check.h"

namespace aurora::guard {

class TextPass {
 public:
  TextPass(const Plan& plan, bool output, Form form, Workspace& work, Report& report)
      : plan_(plan), output_(output), form_(form), work_(work), report_(report) {}

  // The texts, each once, without empty ones. Bounds: it ends after `bytes_max` and says so in `all`.
  [[nodiscard]] bool Collect(std::string_view content, size_t bytes_max, std::vector<std::string>& texts, bool& all);

  // `out` becomes the content with these texts in place of those that they are named by. Empty: it stays as it is.
  [[nodiscard]] bool Replace(std::string_view content, const std::map<std::string, std::string, std::less<>>& changes,
                             std::optional<std::string>& out);

  // The same for a request, with placeholders for all occurrences of the report's originals.
  [[nodiscard]] bool TakeOutOriginals(std::string_view request, std::optional<std::string>& out);

 private:
  bool Run(std::shared_ptr<const Stage> stage, std::string_view content, std::optional<std::string>& out,
           Report& report);
  bool ForEachText(std::function<std::string_view(std::string_view)> change, bool replaces, std::string_view content,
                   std::optional<std::string>& out);
  bool WithWholeTexts(const std::function<bool()>& pass);

  const Plan& plan_;
  const bool output_;
  const Form form_;
  Workspace& work_;
  Report& report_;
  Rereading rereading_;
};

}  // namespace aurora::guard
