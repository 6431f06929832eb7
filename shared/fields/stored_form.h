// The bytes under which an entity is stored, so that a node that is rolled back to version 0.3.0 reads them safely.
// That version would skip a guardrail of a type that it does not know, and enforce a monitor. Those are stored as a
// substitute that it understands, with the actual guardrail in a field that it ignores. The substitute of a monitor is
// disabled, and that of a new type rejects the requests which it would have checked.
// Version 0.6.0 would read a Pricing that is only a multiplier as a price of 0, so its substitute never takes effect.
// All else is stored as it is.
// Source: docs/internals/rows.md. Thread: stateless.
#pragma once

#include <string>
#include <string_view>

namespace google::protobuf {
class Message;
}

namespace aurora::v1 {
class PricingSpec;
}

namespace aurora::fields {

std::string ToStoredForm(const google::protobuf::Message& entity);
// Returns the encoded entity. Every reader of a stored guardrail or price needs it.
std::string FromStoredForm(std::string_view kind, std::string_view stored);

// Whether the price has a multiplier and no rate, so that it changes another price.
bool IsOnlyMultiplier(const v1::PricingSpec& price);
// False for a Pricing that a version before 0.7.0 has stored: its omitted rates are those of plain input and output.
bool KeepsCatalogRatios(std::string_view stored);

}  // namespace aurora::fields
