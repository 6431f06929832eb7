// The images, documents, audio and video of a conversation, and the errors of models that do not take them.
// Source: docs/reference/capabilities.md#images-documents-audio-and-video. Thread: pure. Bounds: linear in the texts.
#pragma once

#include <cstdint>
#include <string_view>

namespace aurora::dialect {

// Returns kHasImage, kHasPdf, kHasAudio and kHasVideo for a request in any protocol. Unlike llm::MediaIn it parses the
// body, so the input of a tool and a schema never count.
uint8_t MediaOfConversation(std::string_view body);

// Whether the body of an error says that the model takes no such input at all, rather than that a file is invalid.
bool SaysMediaAreUnsupported(std::string_view error);

}  // namespace aurora::dialect
