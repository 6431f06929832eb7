// The bytes under which an entity is stored. They may be a substitute that an older node reads safely, followed by an
// envelope with the actual entity, which that node ignores.
// Version 0.6.0 would read a Pricing that is only a multiplier as a price of 0, so its substitute never takes effect.
// All else is stored as it is. Versions 0.4.0 to 0.6.0 have also stored some guardrails as substitutes.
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
