// Finds the parameter that a provider's 400 names, and corrects it in the body that the provider gets.
// Source: docs/reference/capabilities.md#rejected-parameters. Thread: pure. Bounds: kCorrectionsMax for one error.
// Always: only parameters that tune a response are corrected. A token limit is never removed or raised.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/translate/translator/correction.h"
#include "dataplane/translate/translator/translate.h"

namespace aurora::dialect {

inline constexpr size_t kCorrectionsMax = 16;

// A request as the provider gets it.
struct SentRequest {
  Protocol protocol = Protocol::kChat;
  std::string_view body;
  std::string_view betas = {};  // the header anthropic-beta
};

// `error` is the body of the response, or its start. Empty: the error names nothing that can be corrected.
std::vector<Correction> Diagnose(const SentRequest& sent, const Capabilities& capabilities, std::string_view error);

// Correction::rejected for the member at this path; "": the request lacks it.
std::string ValueInContext(const SentRequest& sent, std::string_view path);
std::vector<std::string_view> BetasOf(const SentRequest& sent);
// Whether a request of Responses has namespaces or free-text tools, and can do without the provider's stored state.
bool NeedsPlainFunctions(std::string_view body);

// Whether the request has the value that was rejected.
bool Applies(const Correction& correction, const SentRequest& sent);

struct CorrectionRules {
  Protocol protocol = Protocol::kChat;
  std::span<const Correction> corrections;
  // Not null: what these reject is fitted too. An error names only one parameter, and there is only one retry.
  const Capabilities* suspected = nullptr;
  std::string_view betas = {};  // these two as in RequestFacts
  std::string_view extra_body = {};
};

// Changes `body` and `betas`, and adds to `dropped`.
void Correct(const CorrectionRules& rules, TranslatedRequest& request);

}  // namespace aurora::dialect
