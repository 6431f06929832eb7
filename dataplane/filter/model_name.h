// ModelName: replaces the model name that the caller used with the provider's own name for it.
// Thread: any; it has no state.
#pragma once

#include "dataplane/filter/step.h"

namespace aurora::steps {

class ModelName final : public Step {
 public:
  static ModelName& Instance();
  uint8_t sees() const override { return kAttempt; }
  void OnAttempt(const Attempt& attempt, Edits& edits, Work& work) override;

 private:
  static void AddName(const Attempt& attempt, Edits& edits, Work& work);
};

}  // namespace aurora::steps
