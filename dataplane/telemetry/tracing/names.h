// The words of OpenTelemetry's conventions for generative AI that a request gets. Thread: constants.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/telemetry/tracing/trace.h"
#include "shared/provider/types.h"

namespace aurora::telemetry {

enum class Conventions : uint8_t {
  kV141,    // of semantic-conventions 1.41, and gen_ai.system of the versions before 1.37
  kLatest,  // of semantic-conventions-genai 0.1, which continues them
};

// gen_ai.provider.name.
std::string_view ProviderNameOf(provider::Type type, Conventions conventions);

// error.type of an attempt: a word, or the status; "": it succeeded, or its client left.
std::string ErrorOf(const Attempt& attempt);

}  // namespace aurora::telemetry
