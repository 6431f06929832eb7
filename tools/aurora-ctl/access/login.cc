// aurora-ctl login and logout: signing in with a browser. The provider sends the browser back to a port of this
// machine (RFC 8252 7.3).
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>

#include <arpa/inet.h>
#include <poll.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/httpclient/send_to.h"
#include "shared/openid/flow.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/connect.h"
#include "tools/aurora-ctl/logins.h"

namespace aurora::ctl {
namespace {

constexpr int kBrowserMs = 300'000;  // for a person to sign in
constexpr int kRequestMs = 5'000;
constexpr size_t kCallbackBytesMax = 16 << 10;
constexpr std::string_view kCallback = "/callback";

class LoopbackPort {
 public:
  LoopbackPort() : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(at);
    if (::bind(fd_, reinterpret_cast<const sockaddr*>(&at), size) == 0 && ::listen(fd_, 4) == 0 &&
        ::getsockname(fd_, reinterpret_cast<sockaddr*>(&at), &size) == 0) {
      port_ = ntohs(at.sin_port);
    }
  }
  ~LoopbackPort() { ::close(fd_); }
  LoopbackPort(const LoopbackPort&) = delete;
  LoopbackPort& operator=(const LoopbackPort&) = delete;

  uint16_t port() const { return port_; }

  // Answers requests until one has the query of this sign-in, and returns that query.
  absl::StatusOr<std::string> Await(const std::string& state) const {
    const auto until = std::chrono::steady_clock::now() + std::chrono::milliseconds(kBrowserMs);
    while (std::chrono::steady_clock::now() < until) {
      const auto left = until - std::chrono::steady_clock::now();
      pollfd ready{fd_, POLLIN, 0};
      ::poll(&ready, 1, static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(left).count()));
      const int client = ready.revents == 0 ? -1 : ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
      if (client < 0) {
        continue;
      }
      const std::string target = TargetOf(client);
      const size_t question = std::min(target.find('?'), target.size());
      const std::string query = target.substr(std::min(question + 1, target.size()));
      const bool ours = target.substr(0, question) == kCallback && openid::Parameter(query, "state") == state;
      Answer(client, ours ? "You are signed in. Close this page and go back to the terminal.\n" : "Not found.\n");
      if (ours) {
        return query;
      }
    }
    return Unavailable("the sign-in was not completed within five minutes");
  }

 private:
  static std::string TargetOf(int client) {
    std::string head;
    std::array<char, 4096> buffer{};
    while (head.find("\r\n\r\n") == std::string::npos && head.size() < kCallbackBytesMax) {
      pollfd ready{client, POLLIN, 0};
      const ssize_t n = ::poll(&ready, 1, kRequestMs) > 0 ? ::recv(client, buffer.data(), buffer.size(), 0) : 0;
      if (n <= 0) {
        break;
      }
      head.append(buffer.data(), static_cast<size_t>(n));
    }
    constexpr std::string_view kGet = "GET ";
    return head.starts_with(kGet) ? head.substr(kGet.size(), head.find(' ', kGet.size()) - kGet.size()) : "";
  }

  static void Answer(int client, const std::string& text) {
    const std::string answer = "HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: " +
                               std::to_string(text.size()) + "\r\n\r\n" + text;
    (void)!::send(client, answer.data(), answer.size(), MSG_NOSIGNAL);
    ::close(client);
  }

  int fd_;
  uint16_t port_ = 0;
};

// Does nothing where there is no desktop.
void OpenBrowser(const Session& session, std::string url) {
  if (Variable(session, "DISPLAY").empty() && Variable(session, "WAYLAND_DISPLAY").empty()) {
    return;
  }
  std::string program = "xdg-open";
  std::array<char*, 3> arguments = {program.data(), url.data(), nullptr};
  std::vector<std::string> variables;
  variables.reserve(session.environment.size());
  for (const auto& [name, value] : session.environment) {
    variables.push_back(name);
    variables.back().append("=").append(value);
  }
  std::vector<char*> environment;
  environment.reserve(variables.size() + 1);
  for (std::string& variable : variables) {
    environment.push_back(variable.data());
  }
  environment.push_back(nullptr);
  pid_t child = 0;
  if (::posix_spawnp(&child, program.c_str(), nullptr, nullptr, arguments.data(), environment.data()) == 0) {
    ::waitpid(child, nullptr, 0);
  }
}

std::string Told(const Session& session, const std::string& given, const char* name) {
  const auto found = session.client->told().find(name);
  return !given.empty() || found == session.client->told().end() ? given : found->second;
}

absl::StatusOr<KeptLogin> SignIn(const Session& session, const LoginFlags& flags) {
  KeptLogin login;
  login.issuer = Told(session, flags.issuer, "aurora-issuer");
  login.client_id = Told(session, flags.client_id, "aurora-client-id");
  login.ca_file = flags.ca_file;
  if (login.issuer.empty() || login.client_id.empty()) {
    return InvalidArgument("the node names no OpenID provider: set admin.oidc there, or give --issuer and --client-id");
  }
  std::string scopes = Told(session, flags.scopes, "aurora-scopes");
  scopes = scopes.empty() ? "openid email profile" : scopes;
  AURORA_ASSIGN_OR_RETURN(const httpclient::Answer document,
                          httpclient::SendTo(openid::DiscoveryUrl(login.issuer), "", login.ca_file));
  AURORA_ASSIGN_OR_RETURN(const openid::Discovery provider, openid::ParseDiscovery(document.body, login.issuer));
  login.token_endpoint = provider.token_endpoint;
  const LoopbackPort port;
  const openid::Attempt attempt =
      openid::NewAttempt(crypto::RandomBytes(openid::kAttemptRandomBytes),
                         "http://127.0.0.1:" + std::to_string(port.port()) + std::string(kCallback));
  const openid::Client client{login.client_id, ""};
  const std::string url = openid::AuthorizeUrl(provider, client, scopes, attempt);
  session.err << "Sign in here:\n\n  " << url << "\n\n" << std::flush;
  if (flags.browser) {
    OpenBrowser(session, url);
  }
  AURORA_ASSIGN_OR_RETURN(const std::string query, port.Await(attempt.state));
  const std::string code = openid::Parameter(query, "code");
  if (code.empty()) {
    return Unauthenticated("the provider returned " + openid::Parameter(query, "error"));
  }
  AURORA_ASSIGN_OR_RETURN(
      const httpclient::Answer answer,
      httpclient::SendTo(login.token_endpoint, openid::TokenForm(client, attempt, code), login.ca_file));
  AURORA_ASSIGN_OR_RETURN(openid::Tokens tokens, openid::ParseTokens(answer.status, answer.body));
  login.id_token = std::move(tokens.id_token);
  login.refresh_token = std::move(tokens.refresh_token);
  return login;
}

}  // namespace

int Login(Session& session, const LoginFlags& flags) {
  const std::string address = session.client->address();
  if (address.starts_with("unix:")) {
    return session.Fail(kUsage, "the node's own socket needs no sign-in; name a node with --addr HOST:PORT");
  }
  v1::WhoAmIResponse who;
  const grpc::Status asked = session.Call(v1::WhoAmIRequest(), &who);
  if (!asked.ok() && asked.error_code() != grpc::StatusCode::UNAUTHENTICATED) {
    return session.Fail(asked);
  }
  const absl::StatusOr<KeptLogin> login = SignIn(session, flags);
  if (!login.ok()) {
    return session.Fail(absl::IsUnauthenticated(login.status()) ? kForbidden : kError, Std(login.status().message()));
  }
  session.client->UseToken(login->id_token);
  if (const grpc::Status status = session.Call(v1::WhoAmIRequest(), &who); !status.ok()) {
    return session.Fail(status);
  }
  auto logins = LoadLogins(session.environment);
  if (logins.ok()) {
    (*logins)[address] = *login;
  }
  const absl::Status kept = logins.ok() ? SaveLogins(session.environment, *logins) : logins.status();
  if (!kept.ok()) {
    return session.Fail(kError, Std(kept.message()));
  }
  session.err << "Signed in at " << address << " as " << who.name() << ", role " << who.role() << "\n";
  return kOk;
}

int Logout(Session& session) {
  auto logins = LoadLogins(session.environment);
  if (!logins.ok()) {
    return session.Fail(kError, Std(logins.status().message()));
  }
  if (logins->erase(session.client->address()) == 0) {
    return session.Fail(kNotFound, "not signed in at " + session.client->address());
  }
  const absl::Status kept = SaveLogins(session.environment, *logins);
  return kept.ok() ? kOk : session.Fail(kError, Std(kept.message()));
}

}  // namespace aurora::ctl
