#include "controlplane/admin/rest/sign_in.h"

#include <nlohmann/json.hpp>

#include "absl/strings/match.h"
#include "aurora/v1/rest.pb.h"
#include "controlplane/admin/handlers/access/token_book.h"
#include "controlplane/admin/rest/reverse_proxy.h"
#include "controlplane/admin/rest/routes.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/policy/rbac/team_paths.h"
#include "shared/json/parse.h"
#include "shared/log/log.h"
#include "shared/uv/loop.h"

namespace aurora::admin::rest {
namespace {

constexpr std::string_view kToken = "token";

bool Reads(http::Method method) {
  return method == http::Method::kGet || method == http::Method::kHead;
}

absl::Status CheckCsrf(const httpd::Request& request, const Session& session) {
  if (Reads(request.method) || crypto::ConstantTimeEqual(request.Header(kCsrfHeader), session.csrf)) {
    return absl::OkStatus();
  }
  return PermissionDenied(
      "a change made with the session cookie needs the header X-Aurora-Csrf with the session's csrf_token");
}

}  // namespace

absl::Status RestSessions::CheckToken(const httpd::Request& request, std::string_view authorization,
                                      Caller* caller) const {
  AURORA_RETURN_IF_ERROR(logins_ == nullptr
                             ? token_->Check(authorization, caller)
                             : logins_->Check(uv::Loop::Now(), *token_, authorization, request.peer, caller));
  return caller->unlimited() ? CheckOrigin(request) : absl::OkStatus();
}

absl::Status RestSessions::CheckOrigin(const httpd::Request& request) const {
  return IsFromLoopback(request) ? absl::OkStatus() : token_->CheckFromNetwork();
}

bool RestSessions::Secure(const httpd::Request& request) const {
  return tls_ || absl::EqualsIgnoreCase(Absl(request.Header("x-forwarded-proto")), "https");
}

absl::StatusOr<Session> RestSessions::SessionOf(const httpd::Request& request, int64_t now) const {
  if (!token_->enabled()) {
    return token_->Check("");
  }
  AURORA_ASSIGN_OR_RETURN(
      Session session, sealer_.Open(CookieValue(request.Header("cookie"), SessionCookieName(Secure(request))), now));
  if (!session.who.token_id.empty()) {
    const TokenBook* const book = token_->book();
    const std::optional<Caller> now_who =
        book == nullptr ? std::nullopt : book->FindByHash(session.who.secret_sha256).value_or(std::nullopt);
    if (!now_who.has_value()) {
      return Unauthenticated("the session has ended, because its admin token was revoked or rotated, or has expired");
    }
    session.who = *now_who;
    return session;
  }

  // Whoever guesses the master key can make any other cookie, because it contains no second secret.
  AURORA_RETURN_IF_ERROR(CheckOrigin(request));
  if (!session.who.actor.empty() && issuer_ == nullptr) {
    return Unauthenticated("the session has ended, because admin.oidc.issuer is no longer set");
  }
  if (token_->book() != nullptr) {
    AURORA_RETURN_IF_ERROR(token_->book()->CheckPerson(session.who, session.started));
  }
  return session;
}

Admission RestSessions::Admit(const httpd::Request& request, int64_t now) const {
  const std::string_view authorization = request.Header("authorization");
  const bool has_cookie = !CookieValue(request.Header("cookie"), SessionCookieName(Secure(request))).empty();
  Admission admitted;
  if (!authorization.empty() || !has_cookie) {
    admitted.status = CheckToken(request, authorization, &admitted.caller);
    return admitted;
  }
  absl::StatusOr<Session> session = SessionOf(request, now);
  admitted.status = session.ok() ? CheckCsrf(request, *session) : session.status();
  if (!admitted.status.ok()) {
    return admitted;
  }
  admitted.caller = session->who.actor.empty() ? Caller{"dashboard"} : session->who;

  // The dashboard names its base path in its own calls, but cannot do so in a link such as that of a download.
  const bool follows_link = request.Header("sec-fetch-mode") == "navigate";
  if (now - session->seen > kSessionRenewAfter && !follows_link) {
    session->seen = now;
    admitted.set_cookie =
        SessionCookie(Secure(request), BasePath(request), sealer_.Seal(*session), session->expires() - now);
  }
  return admitted;
}

httpd::Response RestSessions::Show(const Session* session, const Caller* caller) const {
  v1::SessionState state;
  state.set_signed_in(session != nullptr);
  state.set_token_accepted(token_->enabled());
  if (issuer_ != nullptr) {
    state.set_issuer(issuer_->settings().issuer);
  }
  if (session != nullptr) {
    state.mutable_expires_at()->set_seconds(session->expires());
    state.set_csrf_token(session->csrf);
  }
  if (caller != nullptr) {
    state.set_name(caller->actor.empty() ? "dashboard" : caller->actor);
    state.set_role(caller->role.empty() ? std::string(access::kAdmin) : caller->role);
    const std::vector<std::string> paths = access::TeamPaths(caller->user_path);
    state.set_user_path(paths.front());
    if (state.role() == access::kTeam) {
      state.mutable_user_paths()->mutable_values()->Assign(paths.begin(), paths.end());
    }
    const std::vector<std::string> rights = access::RightsOf(state.role());
    state.mutable_rights()->mutable_values()->Assign(rights.begin(), rights.end());
  }
  return JsonResponse(200, protojson::ToJson(state));
}

absl::StatusOr<httpd::Response> RestSessions::SignIn(const httpd::Request& request, int64_t now) const {
  const nlohmann::json body = ParseJson(request.body);
  if (!body.is_object() || body.size() != 1 || !body.contains(kToken) || !body[kToken].is_string()) {
    return InvalidArgument(
        "token: send {\"token\": \"...\"} with an admin token, such as the node's AURORA_MASTER_KEY");
  }
  std::string authorization = "Bearer " + body[kToken].get_ref<const std::string&>();
  Caller caller;
  const absl::Status status = CheckToken(request, authorization, &caller);
  crypto::Wipe(authorization);
  AURORA_RETURN_IF_ERROR(status);
  log::Info("dashboard sign-in", {{"peer", request.peer}, {"name", caller.actor}});
  Session session = SessionSealer::Begin(now);
  if (!caller.token_id.empty()) {
    session.who = std::move(caller);
  }
  httpd::Response response = Show(&session, &session.who);
  response.headers.emplace_back(
      "Set-Cookie", SessionCookie(Secure(request), BasePath(request), sealer_.Seal(session), session.expires() - now));
  return response;
}

absl::StatusOr<httpd::Response> RestSessions::Answer(const httpd::Request& request, int64_t now) const {
  if (request.method == http::Method::kPost) {
    return SignIn(request, now);
  }
  const absl::StatusOr<Session> session = SessionOf(request, now);
  if (const std::string_view authorization = request.Header("authorization");
      Reads(request.method) && !authorization.empty()) {
    Caller caller;
    AURORA_RETURN_IF_ERROR(CheckToken(request, authorization, &caller));
    return Show(nullptr, &caller);
  }
  if (Reads(request.method)) {
    return session.ok() ? Show(&*session, &session->who) : Show(nullptr, nullptr);
  }
  if (request.method != http::Method::kDelete) {
    httpd::Response response =
        ErrorResponse({405, "invalid_request_error", "method_not_allowed"}, "allowed here: GET, POST, DELETE", "");
    response.headers.emplace_back("Allow", "GET, POST, DELETE");
    return response;
  }
  if (session.ok()) {
    AURORA_RETURN_IF_ERROR(CheckCsrf(request, *session));
  }
  httpd::Response response = Show(nullptr, nullptr);
  response.headers.emplace_back("Set-Cookie", SessionCookie(Secure(request), BasePath(request), "", 0));
  return response;
}

}  // namespace aurora::admin::rest
