// The parts of a response that are neither text, thinking nor calls: transcriptions, and kinds that no reader knows.
// Source: the types of google-genai 3.12; docs/reference/translation.md#responses. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include "dataplane/base/json/json.h"

namespace aurora::dialect {

// Appends the text of Gemini's `audioTranscription`, with its escapes. `continues`: it follows the last word of another
// segment, so a space separates the two.
void AppendTranscription(Json segment, bool continues, std::string& out);

// Returns the name of the first member that holds content other than text, in a part that is named by its member, as
// those of Gemini and Converse are. "": the part is empty.
std::string_view OtherContentOf(Json part);

// Returns the message for a response that has only parts of this kind. It needs no escapes.
std::string UnknownContentMessage(std::string_view kind);

}  // namespace aurora::dialect
