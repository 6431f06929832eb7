#include "controlplane/policy/kinds/webhook.h"

#include "controlplane/policy/kinds/field.h"

namespace aurora::kinds {

absl::Status WebhookRules::Validate(const Spec& spec) {
  return CheckSegment("name", spec.name());
}

absl::Status WebhookRules::Complete(std::string_view name, int64_t /*now_s*/, Spec* spec) {
  return name.empty() ? absl::OkStatus() : TakeName("name", name, spec->mutable_name());
}

}  // namespace aurora::kinds
