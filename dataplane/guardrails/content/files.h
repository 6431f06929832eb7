// What guardrails can read of a file that is sent in a form or in base64. Source: RFC 4648. Thread: pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace aurora::guard {

enum class FileKind : uint8_t {
  kText,
  kMedia,       // an image, sound or video, by its declared type or its first bytes
  kUnreadable,  // anything else, in which a model may find text: PDF, Office documents, archives, UTF-16
};

bool IsMediaType(std::string_view type);
// Whether it is UTF-8 and no document, whatever control characters other than NUL it has.
bool IsUtf8Text(std::string_view bytes);
// `type`: the media type that the sender declares; "" = none. A text or a document is no media, whatever it declares.
FileKind KindOfFile(std::string_view type, std::string_view bytes);
// The same for the content of a JSON string.
FileKind KindOfBase64(std::string_view type, std::string_view content);

// Whether some parser takes the content of a JSON string for a data URL with base64. They ignore case and white space.
bool MayBeBase64Url(std::string_view content);

// Appends the bytes that the content of a JSON string stands for. Providers take both alphabets, white space and
// missing padding, so this does too. False: it is not base64.
bool AppendFromBase64(std::string& out, std::string_view content);
std::string ToBase64(std::string_view bytes);
// Whether it is UTF-8 text to a decoder that skips all but the standard digits, as Python's does.
bool MayDecodeToText(std::string_view content);
// Whether decoders differ in what it says: some skip the digits for URLs, and padding that is not at the end.
bool IsAmbiguousBase64(std::string_view content);

}  // namespace aurora::guard
