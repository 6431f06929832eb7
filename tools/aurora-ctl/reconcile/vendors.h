// The vendors whose bills can be read. Source: the types of their Python SDKs, openai 3.80 and anthropic 2.25.
// Thread: one. Errors: as VendorApi. A key that may read the costs, but not the list of keys, is no error.
#pragma once

#include <array>

#include "absl/status/statusor.h"
#include "aurora/v1/policy.pb.h"
#include "tools/aurora-ctl/reconcile/bill.h"
#include "tools/aurora-ctl/reconcile/vendor_api.h"

namespace aurora::ctl::reconcile {

// `days` are at most 31.
absl::StatusOr<Bill> ReadOpenAiBill(const VendorApi& api, const DayRange& days);
absl::StatusOr<Bill> ReadAnthropicBill(const VendorApi& api, const DayRange& days);

struct Vendor {
  const char* name;
  v1::ProviderType provider_type;
  const char* host;
  const char* key_variable;
  const char* fallback_key_variable;  // "" if there is none
  const char* headers_before_key;
  absl::StatusOr<Bill> (*read_bill)(const VendorApi& api, const DayRange& days);
};

inline constexpr std::array<Vendor, 2> kVendors = {{
    {.name = "openai",
     .provider_type = v1::PROVIDER_TYPE_OPENAI,
     .host = "api.openai.com",
     .key_variable = "OPENAI_ADMIN_KEY",
     .fallback_key_variable = "",
     .headers_before_key = "Authorization: Bearer ",
     .read_bill = ReadOpenAiBill},
    // The SDK has only ANTHROPIC_API_KEY. A node that starts in the same shell would use that key for a provider.
    {.name = "anthropic",
     .provider_type = v1::PROVIDER_TYPE_ANTHROPIC,
     .host = "api.anthropic.com",
     .key_variable = "ANTHROPIC_ADMIN_KEY",
     .fallback_key_variable = "ANTHROPIC_API_KEY",
     .headers_before_key =
         "anthropic-version: 2023-06-01\r\nanthropic-beta: analytics-usage-cost-2026-08-24\r\nx-api-key: ",
     .read_bill = ReadAnthropicBill},
}};

}  // namespace aurora::ctl::reconcile
