// Judge: asks a model whether a text is to be blocked, as an llm_judge guardrail says.
// The question goes to the model's first provider, with its first credential. It is not metered.
// Thread: one at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/guardrail.h"
#include "dataplane/translate/translator/translate.h"
#include "dataplane/translate/translator/translation.h"

namespace aurora::guard {

class Judge {
 public:
  // Empty: no provider serves the judge's model, or it is disabled.
  std::optional<steps::Question> Ask(const Guardrail& guardrail, std::string_view text, const model::Catalog& catalog);
  // Reads the reply. kBlock if its first word is "yes", kPass if it is "no".
  Opinion Read(int status, std::string_view body);

 private:
  std::string RequestOf(const model::Provider& provider, std::string_view model, std::string_view body) const;

  dialect::Workspace workspace_;
  std::optional<translation::Translation> translation_;
};

}  // namespace aurora::guard
