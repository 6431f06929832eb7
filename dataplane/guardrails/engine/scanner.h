// Scanner: a Stage that applies the action of a sensitive_data guardrail to what its detector finds. JSON in a text is
// searched with its escapes decoded. Thread: immutable. Bounds: keeps back little more than detect::kOpenBytesMax.
#pragma once

#include "dataplane/guardrails/engine/stage.h"

namespace aurora::guard {

class Scanner final : public Stage {
 public:
  // Requires: the guardrail has a detector.
  Scanner(const Guardrail& guardrail, bool output) : guardrail_(guardrail), restores_(guardrail.restore && !output) {}
  bool Passes(WholeText& text) const override;
  bool FindsByName(std::string_view name, std::string_view value) const override;
  void FindValues(std::string_view name, std::string_view text, std::vector<ValueSpan>& out) const override;
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override;

 private:
  void Scan(Flow& flow, bool last, std::string& out, Finding& finding) const;

  const Guardrail& guardrail_;
  const bool restores_;
};

}  // namespace aurora::guard
