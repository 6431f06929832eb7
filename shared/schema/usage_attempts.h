// The attempts of a request before its last one, as UsageRow::earlier_attempts stores them. Each is a line of fields
// with tabs between: provider, model, status, failure, milliseconds, and the credential's id if it has room. An empty
// provider repeats the provider and model of the line before. Readers ignore further fields.
// dataplane/proxy/exchange/attempts/errors.cc writes them.
// Thread: pure. Errors: none; a malformed line is skipped.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "shared/schema/usage_batch.h"

namespace aurora::schema {

struct UsageAttempt {
  std::string_view provider;
  std::string_view model;
  int64_t status = 0;
  std::string_view failure;  // "": it succeeded
  int64_t duration_ms = 0;
  bool provider_failed = false;  // the failure is a fault of the provider, not of the request
  std::string_view credential_id = {};
};

// All recorded attempts in order, including the last one. The texts point into the row.
void ReadAttempts(const UsageRow& row, std::vector<UsageAttempt>* attempts);

// The values of UsageRow::rescue, as in model::Rescue.
enum class Rescue : uint8_t { kNone, kRetry, kFallback, kNode };

// Returns kNone unless the request has succeeded.
Rescue RescueOf(const UsageRow& row);
std::string_view NameOf(Rescue rescue);

}  // namespace aurora::schema
