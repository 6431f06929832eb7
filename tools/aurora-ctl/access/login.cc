// aurora-ctl login, logout and sign-in test: signing in with a browser. The provider sends the browser back to a port
// of this machine (RFC 8252 7.3).
#include <array>

#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/httpclient/send_to.h"
#include "shared/json/parse.h"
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

struct Authorized {
  openid::Attempt attempt;
  std::string code;
};

absl::StatusOr<Authorized> AuthorizeInBrowser(const Session& session, const LoginFlags& flags,
                                              const openid::Discovery& server, const openid::Client& client,
                                              std::string_view scopes) {
  const client::LoopbackPort port;
  const openid::Attempt attempt =
      openid::NewAttempt(crypto::RandomBytes(openid::kAttemptRandomBytes), port.redirect_uri());
  const std::string url = openid::AuthorizeUrl(server, client, scopes, attempt);
  session.err << "Sign in here:\n\n  " << url << "\n\n" << std::flush;
  if (flags.browser) {
    OpenBrowser(session, url);
  }
  AURORA_ASSIGN_OR_RETURN(const std::string query, port.Await(attempt.state));
  const absl::StatusOr<std::string> code = openid::CodeOf(server.issuer, query);
  if (!code.ok()) {
    return Unauthenticated(Std(code.status().message()));
  }
  return Authorized{attempt, *code};
}

// Fills in `login`, and returns the claims of its ID token as JSON.
absl::StatusOr<std::string> SignIn(const Session& session, const LoginFlags& flags, KeptLogin& login) {
  login.issuer = Told(session, flags.issuer, "aurora-issuer");
  login.client_id = Told(session, flags.client_id, "aurora-client-id");
  login.ca_file = flags.ca_file;
  if (login.issuer.empty() || login.client_id.empty()) {
    return InvalidArgument("the node names no OpenID provider: set admin.oidc there, or give --issuer and --client-id");
  }
  const std::string scopes = Told(session, flags.scopes, "aurora-scopes");
  login.scopes = scopes.empty() ? "openid email profile" : scopes;
  login.use_proxy = flags.use_proxy;
  openid::BlockingClient client = ClientOf(login, session.environment);
  AURORA_ASSIGN_OR_RETURN(const openid::Discovery provider, client.Discover());
  AURORA_ASSIGN_OR_RETURN(const Authorized authorized,
                          AuthorizeInBrowser(session, flags, provider, {login.client_id, ""}, login.scopes));
  const openid::Login result = client.Redeem(authorized.attempt, authorized.code);
  AURORA_RETURN_IF_ERROR(TakeTokens(result, login));
  return result.claims.ok() ? openid::ToText(result.claims->all()) : "{}";
}

int FailSignIn(const Session& session, const absl::Status& status) {
  if (httpclient::IsUnknownIssuer(status)) {
    return session.Fail(kError, std::string(status.message()) + "; if it has a private CA, add --issuer-ca FILE");
  }
  return session.Fail(absl::IsUnauthenticated(status) ? kForbidden : kError, Std(status.message()));
}

struct AdminSignIn {
  int code = kOk;  // an error has been printed
  KeptLogin login = {};
  std::string claims = {};
};

// The session's later calls have the new token.
AdminSignIn SignInAtNode(Session& session, const LoginFlags& flags) {
  v1::WhoAmIResponse who;
  const grpc::Status asked = session.Call(v1::WhoAmIRequest(), &who);
  if (!asked.ok() && asked.error_code() != grpc::StatusCode::UNAUTHENTICATED) {
    return {session.Fail(asked)};
  }
  KeptLogin login;
  const absl::StatusOr<std::string> claims = SignIn(session, flags, login);
  if (!claims.ok()) {
    return {FailSignIn(session, claims.status())};
  }
  session.client->UseToken(login.id_token);
  return {kOk, login, *claims};
}

// For this client the gateway returns a report in place of tokens.
absl::StatusOr<nlohmann::ordered_json> TestDeveloperSignIn(const Session& session, const LoginFlags& flags) {
  std::string url = flags.gateway.find("://") == std::string::npos ? "https://" + flags.gateway : flags.gateway;
  url.resize(url.find_last_not_of('/') + 1);
  const httpclient::Egress egress{flags.ca_file, config::ProxyOf(session.environment)};
  AURORA_ASSIGN_OR_RETURN(const httpclient::Answer metadata,
                          httpclient::SendTo({url + "/.well-known/oauth-authorization-server"}, egress));
  const std::string issuer = openid::TextOf(openid::ParseObject(metadata.body), "issuer");
  if (!openid::IsSecureUrl(issuer)) {
    return Unavailable(url + " offers no sign-in (status " + std::to_string(metadata.status) + "); see server.sign_in");
  }
  const openid::Discovery gateway{issuer, issuer + "/oauth/authorize", url + "/oauth/token", ""};
  const openid::Client client{"aurora-test", ""};
  AURORA_ASSIGN_OR_RETURN(const Authorized authorized, AuthorizeInBrowser(session, flags, gateway, client, ""));
  const std::string form = openid::TokenForm(client, authorized.attempt, authorized.code);
  AURORA_ASSIGN_OR_RETURN(const httpclient::Answer report, httpclient::SendTo({gateway.token_endpoint, form}, egress));
  if (report.status != 200) {
    return Unavailable(url + " responded with " + openid::Describe({report.status, report.body}));
  }
  return ParseOrderedJson(openid::ToText(openid::ParseObject(report.body)));
}

// A table has one line for each claim.
int PrintTrial(const Session& session, nlohmann::ordered_json report) {
  if (session.format == Format::kTable || session.format == Format::kWide) {
    const nlohmann::ordered_json claims = report["claims"];
    report.erase("claims");
    for (const auto& claim : claims.items()) {
      report["claim " + claim.key()] = claim.value().dump();
    }
  }
  PrintEntity(session.out, session.format, report);
  return report.contains("error") ? kForbidden : kOk;
}

}  // namespace

int SignInTest(Session& session, const LoginFlags& flags) {
  if (!flags.gateway.empty()) {
    const absl::StatusOr<nlohmann::ordered_json> report = TestDeveloperSignIn(session, flags);
    return report.ok() ? PrintTrial(session, *report) : FailSignIn(session, report.status());
  }
  if (session.client->address().starts_with("unix:")) {
    return session.Fail(kUsage, "give the gateway's URL to test developer sign-in, or --addr HOST:PORT for admin SSO");
  }
  session.client->UseToken("");  // a node names its issuer only to a caller that it rejects
  const AdminSignIn signed_in = SignInAtNode(session, flags);
  if (signed_in.code != kOk) {
    return signed_in.code;
  }
  nlohmann::ordered_json report;
  v1::WhoAmIResponse who;
  if (const grpc::Status status = session.Call(v1::WhoAmIRequest(), &who); status.ok()) {
    report = {{"name", who.name()}, {"role", who.role()}, {"user_path", who.user_path()}};
  } else {
    report["error"] = status.error_message();
  }
  report["claims"] = ParseOrderedJson(signed_in.claims);
  return PrintTrial(session, std::move(report));
}

int Login(Session& session, const LoginFlags& flags) {
  const std::string address = session.client->address();
  if (address.starts_with("unix:")) {
    return session.Fail(kUsage, "the node's own socket needs no sign-in; name a node with --addr HOST:PORT");
  }
  const AdminSignIn signed_in = SignInAtNode(session, flags);
  if (signed_in.code != kOk) {
    return signed_in.code;
  }
  v1::WhoAmIResponse who;
  if (const grpc::Status status = session.Call(v1::WhoAmIRequest(), &who); !status.ok()) {
    return session.Fail(status);
  }
  auto logins = LoadLogins(session.environment);
  if (logins.ok()) {
    (*logins)[address] = signed_in.login;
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
