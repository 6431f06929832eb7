// Webhook: shows texts to an HTTP server, which lets them pass, blocks them or replaces them.
// Format: POST {"guardrail":"NAME","direction":"input","user_path":"/team","texts":["…"]}. The reply is 200 with
// {"action":"allow"}, {"action":"block","message":"…"}, or {"action":"replace","texts":["…"]} with as many texts as
// were shown. Thread: one at a time. Bounds: kMessageMax.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/step.h"
#include "dataplane/guardrails/engine/guardrail.h"

namespace aurora::guard {

class Webhook {
 public:
  static constexpr size_t kMessageMax = 1024;

  // Empty: the server is not known.
  std::optional<steps::Question> Ask(const Guardrail& guardrail, bool output, std::string_view user_path,
                                     const std::vector<std::string>& texts);
  // Reads the reply.
  Opinion Read(int status, std::string_view body);

  std::string message;             // for the caller, if the texts are blocked; "" = the built-in one
  std::vector<std::string> texts;  // with kReplace

 private:
  size_t asked_ = 0;  // how many texts were shown
};

}  // namespace aurora::guard
