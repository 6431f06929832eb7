// StreamUsage: makes the provider report the usage of a stream although the client did not ask for it, and hides the
// chunk with that report from the client. It is used only if the provider supports the option and the client has not
// set it.
// Thread: any; it has no state.
#pragma once

#include "dataplane/filter/step.h"

namespace aurora::steps {

class StreamUsage final : public Step {
 public:
  static StreamUsage& Instance();
  uint8_t sees() const override { return kAttempt | kUsageEvents; }
  void OnAttempt(const Attempt& attempt, Edits& edits, Work& work) override;
  Verdict OnEvent(const Event& event, Work& work) override;
};

}  // namespace aurora::steps
