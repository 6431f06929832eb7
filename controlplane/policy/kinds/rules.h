// The rules of each kind with shared calls, in addition to its validation: defaults for an entity, and the id of its
// row. Source: docs/adding-a-kind.md. Thread: stateless. Errors: InvalidArgument "field: …".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "aurora/v1/policy.pb.h"

namespace aurora::kinds {

struct GuardrailRules {
  using Spec = v1::GuardrailSpec;
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec) { return spec.name(); }
};

struct WorkflowRules {
  using Spec = v1::WorkflowSpec;
  // `name`: the scope.
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec);  // the id of the WorkflowScope
};

struct PricingRules {
  using Spec = v1::PricingSpec;
  // `name`: the selector, or selector@effective_from.
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec);
};

struct CatalogRules {
  using Spec = v1::CatalogSpec;
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec) { return spec.name(); }
};

struct BudgetRules {
  using Spec = v1::BudgetSpec;
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec);
};

struct RateLimitRules {
  using Spec = v1::RateLimitSpec;
  static absl::Status Complete(std::string_view name, int64_t now_s, Spec* spec);
  static std::string Id(const Spec& spec) { return spec.scope(); }
};

// Unix seconds as "2026-07-28T10:00:00Z". All such texts have the same length, so they sort by time.
std::string TimeText(int64_t unix_s);

}  // namespace aurora::kinds
