#include "dataplane/guardrails/engine/unchecked.h"

#include <algorithm>

namespace aurora::guard {
namespace {

// Returns "" if the guardrail misses nothing.
std::string_view WhyUnread(const Guardrail& by, const Texts& texts, const Report& report) {
  const StoredFiles& files = report.files;
  const auto was_checked = [&](std::string_view id) {
    return files.registry != nullptr && files.was_checked(*files.registry, files.provider, id, by.identity);
  };
  if (report.embeds && by.spares_system) {
    return "";
  }
  if (texts.tokens) {
    return cause::kTokens;
  }
  if (texts.stored_input) {
    return cause::kStoredInput;
  }
  if (texts.joined_parts) {
    return cause::kUploadInParts;
  }
  if (texts.unreadable) {
    return cause::kAmbiguous;
  }
  return std::ranges::all_of(texts.batch_files, was_checked) ? "" : cause::kBatchFile;
}

}  // namespace

bool Unreadable(const Plan& plan, bool output, std::string_view why, Report& report) {
  return std::ranges::all_of(plan.guardrails,
                             [&](const GuardrailPtr& one) { return !one->Reads(output) || report.Fail(*one, why); });
}

bool CheckUnread(const Plan& plan, bool output, const Texts& texts, Report& report) {
  if (output) {
    return Unreadable(plan, output, cause::kUnknownResponse, report);
  }
  return std::ranges::all_of(plan.guardrails, [&](const GuardrailPtr& one) {
    const std::string_view why = one->Reads(output) ? WhyUnread(*one, texts, report) : "";
    return why.empty() || report.Fail(*one, why);
  });
}

}  // namespace aurora::guard
