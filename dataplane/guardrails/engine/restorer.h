// Restorer: a Stage that puts the originals of a request back in place of their placeholders. Thinking keeps its
// placeholders, because its provider may have signed it. Thread: immutable. Bounds: keeps back at most one
// placeholder.
#pragma once

#include "dataplane/guardrails/engine/stage.h"

namespace aurora::guard {

class Restorer final : public Stage {
 public:
  // `hashes`: a guardrail with hashed placeholders, which reports those that stay. Null: the plan has only pii_redact.
  explicit Restorer(const Guardrail* hashes = nullptr) : hashes_(hashes) {}

  bool Spares(const Traits& traits) const override { return traits.thinking; }
  size_t Releases(std::string_view text, size_t from) const override;
  Finding Push(Flow& flow, std::string_view part, bool last, std::string& out) const override;

 private:
  const Guardrail* const hashes_;
};

}  // namespace aurora::guard
