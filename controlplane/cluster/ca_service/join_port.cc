#include "controlplane/cluster/ca_service/join_port.h"

#include <algorithm>

#include "controlplane/cluster/enrollment/invitations.h"
#include "shared/base/status.h"

namespace aurora::enrollment {

absl::Status JoinPort::OpenUntil(int64_t end_s) {
  end_s_ = std::max(end_s_, end_s);
  if (server_ != nullptr) {
    return absl::OkStatus();
  }

  // Clients check only the key, which a renewal keeps. So the certificate is never reloaded.
  AURORA_ASSIGN_OR_RETURN(auto certificate, tls::ServerContext::Load({settings_.tls.cert, settings_.tls.key}));
  const httpd::Server::Options options = {.host = settings_.sync_bind_addr,
                                          .port = settings_.invitation_port,
                                          .body_max = 8192,
                                          .idle_timeout = Duration::Seconds(10),
                                          .connections_max = 32,
                                          .pipeline_max = 1};
  auto server = httpd::Server::Open(loop_, options, std::bind_front(&JoinPort::OnRequest, this));
  if (!server.ok()) {
    return FailedPrecondition("cluster.invitation_port: " + std::string(Std(server.status().message())));
  }
  server_ = *std::move(server);
  server_->SetCertificate(std::move(certificate));
  return absl::OkStatus();
}

void JoinPort::Tick(int64_t now_s) {
  constexpr int64_t kLastResponseSeconds = 5;
  if (now_s > end_s_ + kLastResponseSeconds) {
    server_.reset();
  } else {
    OpenUntil(end_s_).IgnoreError();
  }
}

void JoinPort::OnRequest(const httpd::Request& request, const httpd::Responder& responder) {
  v1::JoinRequest join;
  if (request.method != http::Method::kPost || request.path != kJoinPath || !join.ParseFromString(request.body)) {
    responder.Send(400, "this port serves only `aurora run --join`");
    return;
  }

  redeem_(join, request.peer, [&mailbox = mailbox_, responder](const absl::StatusOr<v1::JoinGrant>& grant) {
    httpd::Response response;
    if (grant.ok()) {
      response.content_type = "application/x-protobuf";
      response.body = grant->SerializeAsString();
    } else {
      response.status = absl::IsUnavailable(grant.status()) ? 503 : 403;
      response.body = Std(grant.status().message());
    }
    (void)mailbox.Post([responder, response = std::move(response)] { responder.Send(response); });
  });
}

}  // namespace aurora::enrollment
