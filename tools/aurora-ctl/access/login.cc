// aurora-ctl login and logout: signing in with a browser. The provider sends the browser back to a port of this
// machine (RFC 8252 7.3).
#include <array>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/httpclient/send_to.h"
#include "shared/openid/flow.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/connect.h"
#include "tools/aurora-ctl/logins.h"
#include "tools/client/loopback/loopback_port.h"

namespace aurora::ctl {
namespace {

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
  const client::LoopbackPort port;
  const openid::Attempt attempt =
      openid::NewAttempt(crypto::RandomBytes(openid::kAttemptRandomBytes), port.redirect_uri());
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
