// Signing in to the dashboard at an OpenID provider. Between the two requests the browser keeps the attempt, sealed.
// Source: docs/reference/admin-access.md; shared/openid/flow.h.
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/access/token_book.h"
#include "controlplane/admin/rest/reverse_proxy.h"
#include "controlplane/admin/rest/sign_in.h"
#include "shared/log/log.h"
#include "shared/openid/flow.h"

namespace aurora::admin::rest {
namespace {

constexpr int64_t kAttemptSeconds = 600;
constexpr std::string_view kAttemptCookie = "aurora_sign_in";
constexpr std::string_view kPages = "/admin/dashboard/";
constexpr std::string_view kTrialMark = "test.";  // begins the state of a sign-in that only reports its result

// The provider sends the browser back from another site, and browsers leave Strict cookies out then.
std::string AttemptCookie(std::string_view base_path, std::string_view sealed, int64_t max_age, bool secure) {
  std::string out(kAttemptCookie);
  out.append("=").append(sealed).append("; Path=").append(base_path).append(
      "/admin/oidc; HttpOnly; SameSite=Lax; Max-Age=");
  return out + std::to_string(max_age) + (secure ? "; Secure" : "");
}

httpd::Response GoTo(std::string_view url) {
  httpd::Response response;
  response.status = 302;
  response.headers = {
      {"Location", std::string(url)}, {"Cache-Control", "no-store"}, {"Referrer-Policy", "no-referrer"}};
  return response;
}

// A page for people. Plain text, so that nothing in it can be code.
httpd::Response TextPage(int status, std::string text) {
  httpd::Response response;
  response.status = status;
  response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
  response.body = std::move(text);
  return response;
}

httpd::Response Say(const std::string& base_path, const absl::Status& status) {
  return TextPage(FailureOf(status.code(), true).status, "Signing in failed: " + std::string(status.message()) +
                                                             "\n\nTry again at " + base_path + "/admin/\n");
}

httpd::Response TrialPage(const oidc::Issuer::Finished& finished) {
  const absl::StatusOr<Caller>& caller = finished.caller;
  httpd::Response response = TextPage(200, "This was a test, and has begun no session.\n\n");
  response.body += caller.ok() ? "Name: " + caller->actor + "\nRole: " + caller->role + " " + caller->user_path
                               : "Error: " + std::string(caller.status().message());
  response.body += "\nClaims: " + finished.claims + "\n";
  return response;
}

std::string Written(const openid::Attempt& attempt, int64_t now) {
  return absl::StrJoin({attempt.state, attempt.nonce, attempt.verifier, attempt.redirect_uri, std::to_string(now)},
                       "\n");
}

// The attempt that this browser began; Unauthenticated if it is another one, or too old.
absl::StatusOr<openid::Attempt> ReadAttempt(const std::optional<std::string>& written, std::string_view state,
                                            int64_t now) {
  const std::vector<std::string> parts = absl::StrSplit(written.value_or(""), '\n');
  int64_t begun = 0;
  if (parts.size() != 5 || state.empty() || parts[0] != state || !absl::SimpleAtoi(parts[4], &begun) ||
      now - begun > kAttemptSeconds) {
    return Unauthenticated("this browser did not start it, or started it over ten minutes ago");
  }
  return openid::Attempt{parts[0], parts[1], parts[2], parts[3]};
}

}  // namespace

void RestSessions::OpenId(const httpd::Request& request, int64_t now, std::function<void(httpd::Response)> send) const {
  const std::string base_path(BasePath(request));
  const std::string_view what = std::string_view(request.path).substr(kOpenIdPath.size());
  if (request.method != http::Method::kGet || (what != "sign-in" && what != "test" && what != "callback")) {
    send(Say(base_path, NotFound("there is no such page")));
    return;
  }
  if (!token_->enabled()) {  // sessions are sealed with the master key
    send(Say(base_path, token_->Check("")));
    return;
  }
  if (const absl::Status allowed = CheckOrigin(request); !allowed.ok()) {
    send(Say(base_path, allowed));
    return;
  }
  if (what == "callback") {
    Callback(request, now, std::move(send));
    return;
  }
  const bool secure = Secure(request);
  std::string redirect = (secure ? "https://" : "http://") + std::string(request.Header("host"));
  redirect.append(base_path).append(kOpenIdPath).append("callback");
  issuer_->Begin(
      redirect, std::string(what == "test" ? kTrialMark : ""),
      [sealer = sealer_, base_path, secure, now, send = std::move(send)](absl::StatusOr<oidc::Issuer::Begun> begun) {
        if (!begun.ok()) {
          send(Say(base_path, begun.status()));
          return;
        }
        httpd::Response response = GoTo(begun->url);
        response.headers.emplace_back(
            "Set-Cookie",
            AttemptCookie(base_path, sealer.SealText(Written(begun->attempt, now)), kAttemptSeconds, secure));
        send(std::move(response));
      });
}

void RestSessions::Callback(const httpd::Request& request, int64_t now,
                            std::function<void(httpd::Response)> send) const {
  const std::string base_path(BasePath(request));
  const absl::StatusOr<openid::Attempt> attempt =
      ReadAttempt(sealer_.OpenText(CookieValue(request.Header("cookie"), kAttemptCookie)),
                  openid::Parameter(request.query, "state"), now);
  if (!attempt.ok()) {
    send(Say(base_path, attempt.status()));
    return;
  }
  if (attempt->state.starts_with(kTrialMark)) {
    issuer_->Finish(*attempt, request.query,
                    [send = std::move(send)](const oidc::Issuer::Finished& finished) { send(TrialPage(finished)); });
    return;
  }
  const bool secure = Secure(request);
  issuer_->Finish(*attempt, request.query,
                  [book = token_->book(), sealer = sealer_, base_path, secure, now, peer = request.peer,
                   send = std::move(send)](oidc::Issuer::Finished finished) {
                    absl::StatusOr<Caller> caller = std::move(finished.caller);
                    if (!caller.ok()) {
                      log::Warn("sign-in at the OpenID provider failed", {{"peer", peer}, {"error", caller.status()}});
                      send(Say(base_path, caller.status()));
                      return;
                    }
                    if (const absl::Status allowed = book == nullptr ? absl::OkStatus() : book->CheckPerson(*caller);
                        !allowed.ok()) {
                      send(Say(base_path, allowed));
                      return;
                    }
                    log::Info("dashboard sign-in", {{"peer", peer}, {"name", caller->actor}});
                    Session session = SessionSealer::Begin(now);
                    session.who = *std::move(caller);
                    httpd::Response response = GoTo(base_path + std::string(kPages));
                    response.headers.emplace_back(
                        "Set-Cookie", SessionCookie(secure, base_path, sealer.Seal(session), session.expires() - now));
                    response.headers.emplace_back("Set-Cookie", AttemptCookie(base_path, "", 0, secure));
                    send(std::move(response));
                  });
}

}  // namespace aurora::admin::rest
