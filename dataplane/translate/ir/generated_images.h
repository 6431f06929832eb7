// Images that a model has generated, and that a client returns in the conversation. Thread: pure.
#pragma once

#include "dataplane/translate/ir/losses.h"
#include "dataplane/translate/ir/message.h"

namespace aurora::dialect {

// Turns the Markdown of AnswerSink::Image back into an image. Only Gemini takes an image in the model's turn, so for
// the other protocols it moves in front of what the user says next.
void AdaptGeneratedImages(Request& request, Protocol to, Losses& losses);

}  // namespace aurora::dialect
