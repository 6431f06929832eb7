// The reasons for which providers stop a response. One table serves all protocols, because compatible servers and
// gateways pass on the words of the model's vendor.
// Source: the SDKs of OpenAI, Anthropic, Google, Amazon, Cohere, Mistral, Together and Z.ai. Thread: pure.
#pragma once

#include <string_view>

#include "dataplane/translate/ir/answer.h"

namespace aurora::dialect {

// An unknown reason fails the response, so that no client takes it for a success. `detail` is the provider's own
// explanation, if it gave one. An empty reason changes nothing.
void ReadStopReason(std::string_view reason, AnswerSink& sink, std::string_view detail = {});

}  // namespace aurora::dialect
