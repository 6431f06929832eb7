// Writes every error that a client gets, in the form that the SDKs of its protocol expect.
// Thread: pure. Always: every value is JSON-escaped.
#pragma once

#include <string>

#include "dataplane/base/types/endpoint.h"
#include "dataplane/http/payload/errors.h"
#include "dataplane/translate/protocols/table.h"

namespace aurora::dialect {

// An error of this node. Writes at most llm::ErrorBytesMax().
inline void RenderError(Protocol client, const llm::ApiError& error, http::Buffer& out) {
  InfoOf(client).errors->write_own(error, out);
}

// What writes an error of this node as the last event of a stream.
inline llm::ErrorRenderer ErrorEventOf(Protocol client) {
  return InfoOf(client).errors->write_own_event;
}

// The same for an endpoint whose events may differ from the others of its protocol.
llm::ErrorRenderer ErrorEventOf(Protocol client, model::Endpoint endpoint);

// Appends a provider's error that was translated.
inline void WriteError(Protocol client, const Failure& failure, std::string& out) {
  InfoOf(client).errors->write_translated(failure, out);
}

}  // namespace aurora::dialect
