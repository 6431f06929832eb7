// Which parts of a request's head a provider sees, and which headers of its answer the client sees.
// Source: RFC 9110 section 7.6. Thread: pure.
// Always: no credential, cookie or address of the caller reaches a provider.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "dataplane/base/memory/arena.h"
#include "shared/http/message.h"

namespace aurora::heads {

// Whether a request header may leave this node. The allow list (allow_list.h) then says which providers get it.
// `named`: http::NamedByConnection of the head.
bool ToProvider(const http::Header& header, std::string_view named);
bool ToClient(const http::Header& header);
// Returns true for a response header that instructs nginx. Such a header is never relayed: each hop writes its own.
bool IsForReverseProxy(const http::Header& header);
// The same for a body that this node unpacks.
bool ToClientUnpacked(const http::Header& header);
// The same for a caller whose limits this node counts.
bool ToCountedClient(const http::Header& header);
bool ToCountedClientUnpacked(const http::Header& header);

// The query without the parameters that were meant for this gateway: `key`, in which Google's clients send their
// credential, and the one with which they select a project. `api_version`: also without `api-version`, which Azure's
// clients send. A provider gets its own.
std::string_view QueryToProvider(std::string_view query, bool api_version, memory::Arena& arena);

// Whether only a provider with `client_credential` gets it.
bool GoesWithOwnCredential(const http::Header& header);
// Returns the header lines with which the caller selects a project or workspace of its own credential.
std::string AccountLines(const http::Head& head);

// The header lines without those of these names. Each line ends with CRLF.
std::string WithoutHeaders(std::string_view lines, std::span<const std::string> names);

}  // namespace aurora::heads
