// The texts of bodies that are not one JSON document: forms with their files, the lines of a batch, and plain text.
// Source: RFC 7578. Thread: pure. Lifetime: the texts are views of the body.
#pragma once

#include <string_view>

#include "dataplane/guardrails/content/texts.h"

namespace aurora::guard {

// The fields of a form and its text files. False: this is no form.
bool FindFormTexts(std::string_view body, Texts& out);
// Whether a response may be a JSON list of events. A text may begin with a bracket too, as in "[Music] Hello".
bool MayBeList(std::string_view body);
// A response that is the results of a batch, or plain text. False: it is neither.
bool FindDownloadTexts(std::string_view body, Texts& out);
// The same for a stored file, which is no stream. Media has no texts, and a binary document is unreadable.
void FindFileTexts(std::string_view body, Texts& out);
// The same for a file that a model reads as it is, whatever it resembles.
void FindPlainFileTexts(std::string_view body, Texts& out);
// Whether a member with tokens has a list or an object that is not empty. The text need not be valid JSON.
bool HasTokenList(std::string_view text);
// A file that is one JSON value, or a line of one. Only the result of a batch is read as a response.
void FindJsonFileTexts(dialect::Json root, Texts& out);

}  // namespace aurora::guard
