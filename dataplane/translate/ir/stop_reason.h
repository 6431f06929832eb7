// The reasons for which providers stop a response. One table serves all protocols, because compatible servers and
// gateways pass on the words of the model's vendor.
// Source: the SDKs of OpenAI, Anthropic, Google, Amazon, Cohere, Mistral, Together and Z.ai. Thread: pure.
#pragma once

#include <optional>
#include <string_view>

#include "dataplane/translate/ir/answer.h"

namespace aurora::dialect {

// Returns nothing for a reason that the table lacks.
std::optional<Stop> KnownStopOf(std::string_view reason);

// An unknown reason marks the response as incomplete, and one that names an error fails it. `detail` is the provider's
// own explanation of an error, if it gave one. An empty reason changes nothing.
void ReadStopReason(std::string_view reason, AnswerSink& sink, std::string_view detail = {});

}  // namespace aurora::dialect
