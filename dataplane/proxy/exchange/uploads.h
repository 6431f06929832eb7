// Google's resumable uploads. The response to the first request names a URL for the parts. It is replaced by one of
// this gateway, so that the parts pass its rules and the file gets an owner. Source: docs/reference/google.md.
// Thread: one loop. Pure.
#pragma once

#include <memory>
#include <string_view>

#include "dataplane/objects/isolation/upload_ticket.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/state/client_side.h"
#include "shared/http/message.h"

namespace aurora::exchange {

// Returns true if a request to routes::kGoogleUpload continues an upload.
bool IsUploadPart(const http::Head& head);
// Authenticates a part by its URL, and fills `ticket`.
admission::Rejected AuthenticatePart(const http::Head& head, const Context& context, admission::Admission& admission,
                                     admission::Caller& caller, objects::UploadTicket& ticket);
// Authenticates a part, and pins the provider of its upload.
admission::Rejected AdmitPart(ClientSide& client, const http::Head& head);
// Notes where the client that begins an upload reaches this gateway.
void BeginUpload(ClientSide& client, const http::Head& head);
// Returns the provider's headers with this gateway's URLs. They are valid as long as `head` and the arena.
std::unique_ptr<http::Head> WithOwnUploadUrls(const ClientSide& client, const model::Provider& provider,
                                              const http::Head& head);
// Pads a part that a guardrail has changed, because the client has announced its size. A longer one is rejected.
admission::Rejected KeepPartSize(const ClientSide& client, std::string_view& part);

}  // namespace aurora::exchange
