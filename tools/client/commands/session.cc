#include "tools/client/commands/session.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/config/value.h"
#include "tools/client/commands/files.h"

namespace aurora::client {
namespace {

constexpr int64_t kRefreshMarginMs = 600'000;  // agents keep a token for five minutes
constexpr int64_t kReplayMs = 50'000;          // the gateway repeats a refresh response for a minute
constexpr int kPatienceMs = 3'000;             // by default, Codex waits five seconds

constexpr std::array<std::pair<const char*, std::string Session::*>, 8> kSessionTexts = {
    {{"url", &Session::url},
     {"ca_file", &Session::ca_file},
     {"token_endpoint", &Session::token_endpoint},
     {"revocation_endpoint", &Session::revocation_endpoint},
     {"introspection_endpoint", &Session::introspection_endpoint},
     {"access_token", &Session::access_token},
     {"refresh_token", &Session::refresh_token},
     {"failure", &Session::failure}}};
constexpr std::array<std::pair<const char*, int64_t Session::*>, 3> kSessionTimes = {
    {{"expires_at", &Session::expires_at}, {"refresh_at", &Session::refresh_at}, {"failed_at", &Session::failed_at}}};

std::string SessionPath(const std::string& url) {
  return OwnFolder() + "/sessions/" + PercentEncoded(url) + ".json";
}

absl::Status SaveSession(const Session& session) {
  nlohmann::json saved;
  for (const auto& [name, member] : kSessionTexts) {
    saved[name] = session.*member;
  }
  for (const auto& [name, member] : kSessionTimes) {
    saved[name] = session.*member;
  }
  return WriteText(SessionPath(session.url), saved.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + "\n");
}

absl::StatusOr<Session> LoadSession(const std::string& url) {
  AURORA_ASSIGN_OR_RETURN(const FileText text, ReadText(SessionPath(url)));
  const Members saved(text.value_or(""));
  Session session;
  for (const auto& [name, member] : kSessionTexts) {
    session.*member = saved.Text(name);
  }
  for (const auto& [name, member] : kSessionTimes) {
    session.*member = saved.Number(name);
  }
  session.url = url;
  if (!IsToken(session.access_token) || !session.token_endpoint.starts_with(url + "/")) {
    return Unauthenticated("not signed in, or the session has ended; run: aurora login " + url);
  }
  return session;
}

// Leaves the result in the file. Does nothing if another process has tried since `wanted_at`. Requires the lock.
absl::Status Refresh(const std::string& url, int64_t wanted_at, const std::string& inactive_token) {
  AURORA_ASSIGN_OR_RETURN(Session session, LoadSession(url));
  if (session.access_token == inactive_token) {
    session.refresh_at = session.expires_at = 0;
  }
  const int64_t began = NowMs();
  if (wanted_at < session.refresh_at || (wanted_at <= session.failed_at && session.failed_at <= began)) {
    return absl::OkStatus();
  }
  AURORA_RETURN_IF_ERROR(SaveSession(session));  // a full disk must show before the refresh token is spent
  const Form form = {{"grant_type", "refresh_token"}, {"refresh_token", session.refresh_token}};
  bool maybe_spent = false;
  for (int attempt = 0;; ++attempt) {
    const Response response = Call(session.token_endpoint, session.ca_file, form);
    const int status = response.status;
    if (session.Accept(response, began)) {
      return SaveSession(session);
    }
    if ((status == 400 || status == 401) && response.body.Text("error") == "invalid_grant") {
      return WriteText(SessionPath(url), std::nullopt);
    }
    maybe_spent = maybe_spent || (response.sent && (status == 0 || status == 502 || status == 504));
    if (!response.retryable() || (maybe_spent ? NowMs() - began > kReplayMs : attempt == 2)) {
      session.failed_at = NowMs();
      session.failure = response.Problem();
      return SaveSession(session);
    }
    std::this_thread::sleep_for(attempt * std::chrono::milliseconds(250));
  }
}

// A token that the gateway calls inactive, as after a sign-out, counts as expired. The refresh then says why.
absl::Status CheckAndRefresh(const Session& seen, int64_t wanted_at) {
  const bool due = wanted_at >= seen.refresh_at;
  if (!due &&
      !Call(seen.introspection_endpoint, seen.ca_file, Form{{"token", seen.access_token}}).body.IsFalse("active")) {
    return absl::OkStatus();
  }
  return WithLock(SessionPath(seen.url), [&] { return Refresh(seen.url, wanted_at, due ? "" : seen.access_token); });
}

// An agent kills a slow command, and the old refresh token is spent by then. So the refresh runs in a process that
// survives the caller's process group and holds none of the caller's pipes. Returns that process's error, if any.
std::string RefreshDetached(const Session& session, int64_t wanted_at) {
  std::array<int, 2> ends = {};
  const pid_t worker = ::pipe(ends.data()) == 0 ? ::fork() : -1;
  if (worker < 0) {
    return std::generic_category().message(errno);
  }
  if (worker == 0) {
    ::setsid();
    ::dup2(ends[1], STDERR_FILENO);
    if (const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC); nothing >= 0) {
      ::dup2(nothing, STDIN_FILENO);
      ::dup2(nothing, STDOUT_FILENO);
    }
    ::closefrom(STDERR_FILENO + 1);
    const absl::Status status = CheckAndRefresh(session, wanted_at);
    (void)!::write(STDERR_FILENO, status.message().data(), status.message().size());
    ::_exit(0);
  }
  ::close(ends[1]);
  std::array<char, 1024> problem = {};
  if (pollfd done{ends[0], POLLIN, 0}; ::poll(&done, 1, kPatienceMs) > 0 || NowMs() >= session.expires_at) {
    (void)!::read(ends[0], problem.data(), problem.size() - 1);
    ::waitpid(worker, nullptr, 0);
  }
  ::close(ends[0]);
  return problem.data();
}

}  // namespace

int64_t NowMs() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
}

bool Session::Accept(const Response& response, int64_t sent_at) {
  const int64_t lifetime = response.body.Seconds("expires_in", 0) * 1000;
  if (response.status != 200 || lifetime == 0 || !IsToken(response.body.Text("access_token"))) {
    return false;
  }
  access_token = response.body.Text("access_token");
  if (const std::string rotated = response.body.Text("refresh_token"); !rotated.empty()) {
    refresh_token = rotated;
  }
  expires_at = sent_at + lifetime;
  refresh_at = expires_at - std::min(kRefreshMarginMs, lifetime / 2);
  failed_at = 0;
  failure.clear();
  return true;
}

absl::Status BeginSession(const Session& session) {
  absl::StatusOr<Session> replaced;
  const auto replace = [&] {
    replaced = LoadSession(session.url);
    return SaveSession(session);
  };
  AURORA_RETURN_IF_ERROR(WithLock(SessionPath(session.url), replace));
  if (replaced.ok() && !session.revocation_endpoint.empty()) {  // no later logout could end it
    (void)Call(session.revocation_endpoint, session.ca_file, Form{{"token", replaced->refresh_token}});
  }
  return WriteText(OwnFolder() + "/gateway", session.url + "\n");
}

absl::StatusOr<std::string> LastUrl() {
  AURORA_ASSIGN_OR_RETURN(const FileText text, ReadText(OwnFolder() + "/gateway"));
  if (!text || config::Trim(*text).empty()) {
    return Unauthenticated("not signed in; run: aurora login URL");
  }
  return std::string(config::Trim(*text));
}

absl::StatusOr<std::string> ValidToken(const std::string& url) {
  const int64_t wanted_at = NowMs();
  AURORA_ASSIGN_OR_RETURN(Session session, LoadSession(url));
  if (wanted_at < session.refresh_at && session.introspection_endpoint.empty()) {
    return session.access_token;
  }
  const std::string problem = RefreshDetached(session, wanted_at);
  AURORA_ASSIGN_OR_RETURN(session, LoadSession(url));
  if (NowMs() >= session.expires_at) {
    return Unavailable("the token has expired and was not renewed: " + (problem.empty() ? session.failure : problem));
  }
  return session.access_token;
}

absl::Status Logout(const std::string& url) {
  Session session;
  const auto take = [&]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(session, LoadSession(url));
    return WriteText(SessionPath(url), std::nullopt);
  };
  AURORA_RETURN_IF_ERROR(WithLock(SessionPath(url), take));
  const Form form = {{"token", session.refresh_token.empty() ? session.access_token : session.refresh_token}};
  const Response response = session.revocation_endpoint.empty()
                                ? Response{.failure = "it has no revocation endpoint"}
                                : CallAndRetry(session.revocation_endpoint, session.ca_file, form);
  return response.status == 200
             ? absl::OkStatus()
             : Unavailable("the tokens are deleted here, but the gateway has not revoked them: " + response.Problem());
}

}  // namespace aurora::client
