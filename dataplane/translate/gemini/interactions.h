// What this gateway writes in Google's Interactions API, which it relays and does not translate.
// Source: google-genai 3.12. Thread: pure.
#pragma once

#include "dataplane/http/payload/errors.h"
#include "dataplane/translate/ir/system_prompt.h"

namespace aurora::dialect {

// Writes the event that ends a stream with an error of this node.
void WriteInteractionError(const llm::ApiError& error, http::Buffer& out);
// See RequestFormat::add_prompt.
bool AddInteractionPrompt(PromptFor prompt_for, Json body, JsonEdits& edits);

}  // namespace aurora::dialect
