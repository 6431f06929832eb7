#include "dataplane/proxy/exchange/uploads.h"

#include <algorithm>
#include <string>

#include "dataplane/http/headers/origin.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/auth/authenticate.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

std::string_view UploadIdOf(const http::Head& head) {
  return http::ParameterValue(http::QueryOf(head.target), "upload_id");
}

std::string OwnUploadUrl(const ClientSide& client, const model::Provider& provider, std::string_view of_provider) {
  constexpr int64_t kLifetimeMs = int64_t{24} * 3600 * 1000;
  const size_t path = of_provider.starts_with('/') ? 0 : of_provider.find('/', of_provider.find("//") + 2);

  objects::UploadTicket ticket;
  ticket.caller.key = client.admission.key_hash();
  ticket.caller.user_path = client.admission.PersonOf(client.record()).path;
  ticket.caller.sign_in = client.admission.sign_in();
  ticket.provider = provider.name;
  ticket.target = of_provider.substr(std::min(path, of_provider.size()));
  ticket.expires_ms = std::min(client.context().unix_us / 1000 + kLifetimeMs, client.admission.token_ends_ms());

  return client.request.upload()->origin + std::string(routes::kGoogleUpload.path) +
         "?upload_id=" + objects::SealTicket(*client.context().snapshot, ticket) + "&upload_protocol=resumable";
}

}  // namespace

bool IsUploadPart(const http::Head& head) {
  return !UploadIdOf(head).empty() || head.Find("x-goog-upload-offset") != nullptr;
}

Rejected AuthenticatePart(const http::Head& head, const Context& context, admission::Admission& admission,
                          admission::Caller& caller, objects::UploadTicket& ticket) {
  const bool sends = head.method == http::Method::kPost || head.method == http::Method::kPut;
  std::optional<objects::UploadTicket> opened;
  if (sends && context.snapshot != nullptr) {
    opened = objects::OpenTicket(*context.snapshot, UploadIdOf(head), context.unix_us / 1000);
  }
  ticket = opened.value_or(objects::UploadTicket());
  return admission.AuthenticateIssued(opened.has_value() ? &ticket.caller : nullptr, caller);
}

Rejected AdmitPart(ClientSide& client, const http::Head& head) {
  admission::Caller caller;
  objects::UploadTicket ticket;
  Rejected rejected = AuthenticatePart(head, client.context(), client.admission, caller, ticket);
  client.settlement.Attribute(caller, !rejected);
  if (rejected) {
    return rejected;
  }

  // Some SDKs send their key too. It must be the one whose limits and guardrails apply.
  if (const std::string_view credential = policy::ExtractCredential(head); !credential.empty()) {
    admission::Admission own(client.context());
    admission::Caller sender;
    if (Rejected invalid =
            own.Authenticate(credential, client.context().tools->sha256, client.context().tools->jwt, sender)) {
      return invalid;
    }
    if (own.key().id != client.admission.key().id) {
      return admission::ClientError(404, "object_not_found", "This API key has not begun this upload.");
    }
  }

  client.admission.ResumePerson(ticket.caller.user_path, client.record());
  client.request.KeepUpload({.origin = "", .target = std::move(ticket.target)});
  return client.admission.PinProvider(ticket.provider);
}

void BeginUpload(ClientSide& client, const http::Head& head) {
  const Options& options = client.context().options;
  std::string origin = options.public_url.empty() ? heads::OriginOf(head, options.serves_tls) : options.public_url;
  origin.erase(origin.find_last_not_of('/') + 1);
  client.request.KeepUpload({.origin = std::move(origin), .target = ""});
}

std::unique_ptr<http::Head> WithOwnUploadUrls(const ClientSide& client, const model::Provider& provider,
                                              const http::Head& head) {
  // A part gets no new URL, with which an upload could outlive its ticket.
  const bool begins = client.request.upload() != nullptr && !client.request.is_upload_part();
  auto own = std::make_unique<http::Head>(head);
  own->header_count = 0;

  for (http::Header header : head.all()) {
    const bool is_url = header.id == http::HeaderId::kLocation ||
                        http::EqualsIgnoreCase(header.name, "x-goog-upload-url") ||
                        http::EqualsIgnoreCase(header.name, "x-goog-upload-control-url");
    if (is_url && begins) {
      header.value = client.context().arena->Copy(OwnUploadUrl(client, provider, header.value));
    } else if (is_url || http::EqualsIgnoreCase(header.name, "x-guploader-uploadid")) {
      continue;
    }
    own->headers[own->header_count++] = header;
  }
  return own;
}

Rejected KeepPartSize(const ClientSide& client, std::string_view& part) {
  const size_t size = client.request.body().size();
  if (part.size() > size) {
    return Rejection{{400, "guardrail_violation",
                      "A guardrail has replaced text in this file, which is now longer than its upload has announced. "
                      "Remove the sensitive text, or send it inline.",
                      ""},
                     model::Outcome::kRejected};
  }

  const size_t end = part.find_last_not_of("\r\n") + 1;
  part = client.context().arena->Join({part.substr(0, end), std::string(size - part.size(), ' '), part.substr(end)});
  return std::nullopt;
}

}  // namespace aurora::exchange
