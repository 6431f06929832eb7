// Redactor: a Stage that replaces personal data by placeholders (dataplane/guardrails/pii/pii.h). JSON in a text is
// searched with its escapes decoded, and stays JSON: a number becomes a string.
// Thread: immutable. Bounds: keeps back at most kPiiBytesMax decoded bytes.
#pragma once

#include "dataplane/guardrails/engine/stage.h"

namespace aurora::guard {

class Redactor final : public Stage {
 public:
  // `numbered`: the placeholders are those of the request's Originals.
  explicit Redactor(const Guardrail& guardrail, bool numbered = false) : guardrail_(guardrail), numbered_(numbered) {}
  bool Passes(WholeText& text) const override;
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override;

 private:
  bool Replace(Flow& flow, bool last, std::string& out) const;

  const Guardrail& guardrail_;
  const bool numbered_;
};

}  // namespace aurora::guard
