// Redactor: a Stage that replaces personal data by placeholders (dataplane/guardrails/pii/pii.h). JSON in a text is
// searched with its escapes decoded, and stays JSON: a number becomes a string.
// Thread: immutable. Bounds: keeps back at most kPiiBytesMax decoded bytes.
#pragma once

#include "dataplane/guardrails/engine/stage.h"

namespace aurora::guard {

class Redactor final : public Stage {
 public:
  enum class Mode : uint8_t {
    kPlain,
    kNumbered,  // the placeholders are those of the request's Originals
    kKnown,     // the same for every occurrence of the values that those have already; only for requests
  };

  explicit Redactor(const Guardrail& guardrail, Mode mode = Mode::kPlain)
      : guardrail_(guardrail), entities_(guardrail.entities), mode_(mode) {}
  bool Passes(WholeText& text) const override;
  size_t Releases(std::string_view text, size_t from) const override;
  void FindValues(std::string_view name, std::string_view text, std::vector<ValueSpan>& out) const override;
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override;

 private:
  bool Replace(Flow& flow, bool last, std::string& out) const;

  const Guardrail& guardrail_;
  const uint8_t entities_;  // a copy, so that an event need not load the guardrail
  const Mode mode_;
};

}  // namespace aurora::guard
