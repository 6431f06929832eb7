#include "dataplane/filter/stream_usage.h"

#include "dataplane/http/payload/usage.h"

namespace aurora::steps {

StreamUsage& StreamUsage::Instance() {
  static StreamUsage step;  // NOLINT: it has no state
  return step;
}

void StreamUsage::OnAttempt(const Attempt& attempt, Edits& edits, Work&) {
  edits.Replace(attempt.usage_at, llm::UsageEditText(attempt.usage_edit, attempt.empty_object));
}

Verdict StreamUsage::OnEvent(const Event& event, Work& work) {
  work.text = {};
  return llm::IsUsageOnlyChunk(event.data) ? Verdict::kReplace : Verdict::kPass;
}

}  // namespace aurora::steps
