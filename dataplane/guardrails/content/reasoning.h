// The reasoning inside the signatures that this gateway makes (dataplane/translate/ir/thinking.h). It is only encoded,
// so a client can read and write it. Thread: pure. Always: it is read by the translator's own function.
#pragma once

#include <string>
#include <string_view>

namespace aurora::guard {

// "": the content of this JSON string is no such signature, or holds no text.
std::string ReasoningIn(std::string_view signature);
// With another text, and without the provider's signatures of the old one, which it would reject.
std::string WithReasoning(std::string_view signature, std::string_view text);

}  // namespace aurora::guard
