// The parts from which every verdict is made. Source: docs/reference/verdicts.md. Thread: pure. Errors: none.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/repeated_ptr_field.h>

#include "aurora/v1/verdict.pb.h"
#include "controlplane/faults/faults.h"

namespace aurora::verdicts {

using faults::Severity;
using Verdicts = google::protobuf::RepeatedPtrField<v1::Verdict>;

v1::Verdict MakeVerdict(std::string_view code, Severity severity, std::string_view title, std::string_view reason = "",
                        std::string_view advice = "");
v1::Verdict VerdictOf(const faults::Fault& fault);

// Returns kUnknown for a missing verdict.
Severity SeverityOf(const v1::Verdict& verdict);
bool HasCode(const v1::Verdict& fault, faults::Code code);

// Faults of the same severity keep their order.
void SortWorstFirst(Verdicts& faults);
// Returns one sentence with the titles of the faults that need attention, or "" if there are none.
std::string Summary(const Verdicts& faults);

}  // namespace aurora::verdicts
