// CheckWhole: checks a whole request or answer against a plan, and writes what changes. Thread: one at a time.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "dataplane/guardrails/engine/plan.h"
#include "dataplane/guardrails/engine/stream_check.h"

namespace aurora::guard {

enum class Form : uint8_t {
  kBody,    // JSON, a form or a file
  kMcp,     // a message to an MCP server, which verifies no signature, so reasoning is a text like any other
  kStored,  // the same for a stored object or a download, which may be any text, or media
  kFile,    // the content of a file, whose JSON belongs to no protocol
  kStream,  // all events of an answer
  kEvents,  // the events inside a text that has been checked in another form
  kText,    // a response that was one plain text. It stays one, although a placeholder may make it resemble JSON.
};

// The JSON of a whole body. Digits are JSON too, but as a whole body they are a transcript or a file, so they give
// none.
dialect::Json AsDocument(dialect::Json root);
// The content without its needless escapes. Nothing: it has none, or `root` is no JSON.
std::optional<std::string> Respelled(dialect::Json root, std::string_view content);
// Adds views of the texts of a content that is no stream. `root`: its JSON, if any, which needs no respelling.
// False: the content has no form that is known here.
bool FindContentTexts(bool output, Form form, std::string_view content, dialect::Json root, Texts& out);

// `out` becomes the content with the texts that guardrails replace, which may be ""; without a value, all stays as it
// is. False: a guardrail blocks the content, as `report` says.
[[nodiscard]] bool CheckWhole(const Plan& plan, bool output, Form form, std::string_view content, Workspace& work,
                              std::optional<std::string>& out, Report& report);

// The same for a request. If its changes can be steps::Work::edits, `edits` gets them, and `out` nothing.
[[nodiscard]] bool CheckRequest(const Plan& plan, std::string_view body, Workspace& work, Edits& edits,
                                std::optional<std::string>& out, Report& report);

}  // namespace aurora::guard
