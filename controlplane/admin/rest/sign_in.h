// RestSessions: finds out who sends a REST request, by an admin token or by a dashboard session, and handles signing
// in and out. Source: docs/internals/adr/0012-sealed-session.md. Internal to controlplane/admin/rest.
// Thread: stateless after construction. Units: seconds since 1970.
// Errors: those of LoginWatch; Unauthenticated without token and session, or if the session has ended; PermissionDenied
// for a change without the session's CSRF token.
// Always: if a request has an Authorization header, only that header counts. A cookie alone is not enough to change
// anything.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "controlplane/admin/handlers/token.h"
#include "controlplane/admin/rest/call.h"
#include "controlplane/admin/rest/session.h"
#include "controlplane/admin/login_throttle/login_watch.h"
#include "controlplane/admin/oidc/issuer.h"

namespace aurora::admin::rest {

inline constexpr std::string_view kSessionPath = "/admin/api/v1/session";
inline constexpr std::string_view kOpenIdPath = "/admin/oidc/";
inline constexpr std::string_view kCsrfHeader = "x-aurora-csrf";  // lower case, as parsed requests have it

struct Admission {
  absl::Status status;
  Caller caller;
  std::string set_cookie;  // if not empty, the answer must set this cookie to prolong the session
};

class RestSessions {
 public:
  // `token` and `issuer` must outlive this object. `tls`: whether the face itself uses TLS; a proxy in front of it
  // reports TLS in X-Forwarded-Proto. `logins` may be null; then no address has to wait. `issuer` may be null; then
  // nobody signs in at an OpenID provider.
  RestSessions(const TokenCheck* token, logins::LoginWatch* logins, oidc::Issuer* issuer, bool tls)
      : token_(token), logins_(logins), issuer_(issuer), sealer_(token->digest()), tls_(tls) {}

  Admission Admit(const httpd::Request& request, int64_t now) const;

  // Answers a request for kSessionPath. The caller delays the answer if the status is Unauthenticated.
  //    GET     {"signed_in", "token_accepted", "expires_at", "csrf_token", "name", "role", "user_path", "rights"};
  //            without a session this is no error. With an Authorization header it tells whose token that is.
  //    POST    {"token"} -> the same, with the cookie
  //    DELETE  deletes the cookie
  absl::StatusOr<httpd::Response> Answer(const httpd::Request& request, int64_t now) const;

  // Answers a request below kOpenIdPath: sign-in sends the browser to the provider, callback takes it back and begins a
  // session. `send` runs once, on any thread.
  void OpenId(const httpd::Request& request, int64_t now, std::function<void(httpd::Response)> send) const;

 private:
  void Callback(const httpd::Request& request, int64_t now, std::function<void(httpd::Response)> send) const;

  absl::Status CheckToken(const httpd::Request& request, std::string_view authorization, Caller* caller) const;
  // For a request that relies on the master key.
  absl::Status CheckOrigin(const httpd::Request& request) const;
  bool Secure(const httpd::Request& request) const;
  absl::StatusOr<Session> SessionOf(const httpd::Request& request, int64_t now) const;
  absl::StatusOr<httpd::Response> SignIn(const httpd::Request& request, int64_t now) const;
  httpd::Response Show(const Session* session, const Caller* caller) const;

  const TokenCheck* token_;
  logins::LoginWatch* logins_;
  oidc::Issuer* issuer_;
  SessionSealer sealer_;
  bool tls_;
};

}  // namespace aurora::admin::rest
