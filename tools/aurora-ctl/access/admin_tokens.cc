// aurora-ctl tokens: who may administer, and with which role; aurora-ctl whoami.
#include <memory>

#include <CLI/CLI.hpp>

#include "absl/strings/ascii.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/times.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

const std::vector<Column> kAdminTokenColumns = {{"NAME", "name"},
                                                {"ROLE", "role"},
                                                {"USER-PATH", "user_path"},
                                                {"TOKEN", "redacted_value"},
                                                {"EXPIRES", "expires_at"},
                                                {"CREATED", "created_at"},
                                                {"ID", "id", true},
                                                {"OWNER", "owner"},
                                                {"LAST-USED", "last_used_at"},
                                                {"CREATED-BY", "created_by", true}};

struct AdminTokenFlags {
  std::string id;
  v1::AdminToken token;
  std::string expires;
  std::string overlap;
  WriteFlags write;
};

// In table format the secret goes to stdout alone, so that a script can pass it on.
int PrintSecret(const Session& session, const v1::AdminToken& token, const v1::Propagation& propagation,
                const WriteFlags& write, bool all_by_default) {
  if (session.format != Format::kTable) {
    return session.PrintWrite(&token, propagation, write, all_by_default);
  }
  session.err << "The token is shown only once; save it now. "
                 "Name: "
              << token.name() << ", role: " << token.role() << "\n";
  session.out << token.value() << "\n";
  return session.CheckEnforced(propagation, write, all_by_default);
}

int AdminTokenCreate(Session& session, const AdminTokenFlags& flags) {
  v1::CreateAdminTokenRequest request;
  *request.mutable_admin_token() = flags.token;
  if (!flags.expires.empty() && flags.expires != "never") {
    google::protobuf::Timestamp* const expiry = request.mutable_admin_token()->mutable_expires_at();
    absl::Status status = SetTime("--expires", flags.expires, "expires_at", expiry);
    if (status.Update(CheckNotPassed("--expires", flags.expires, *expiry)); !status.ok()) {
      return session.Fail(kUsage, Std(status.message()));
    }
  }
  Apply(flags.write, request.mutable_options());
  v1::CreateAdminTokenResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? PrintSecret(session, response.admin_token(), response.propagation(), flags.write, false)
                     : session.Fail(status);
}

int AdminTokenList(Session& session) {
  v1::ListAdminTokensResponse response;
  if (const grpc::Status status = session.List(v1::ListAdminTokensRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["admin_tokens"], kAdminTokenColumns);
  return kOk;
}

int AdminTokenGet(Session& session, const std::string& id) {
  v1::GetAdminTokenRequest request;
  request.set_id(id);
  v1::GetAdminTokenResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, protojson::ToJson(response.admin_token()));
  return kOk;
}

int AdminTokenRotate(Session& session, const AdminTokenFlags& flags) {
  v1::RotateAdminTokenRequest request;
  request.set_id(flags.id);
  if (!flags.overlap.empty()) {
    const std::optional<Duration> span = config::ParseDuration(flags.overlap);
    if (!span.has_value()) {
      return session.Fail(kUsage, "--overlap: " + config::Quoted(flags.overlap) +
                                      " is not a duration, want one such as 60s or "
                                      "1h");
    }
    request.set_overlap_seconds(span->micros() / 1'000'000);
  }
  Apply(flags.write, request.mutable_options());
  v1::RotateAdminTokenResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? PrintSecret(session, response.admin_token(), response.propagation(), flags.write, true)
                     : session.Fail(status);
}

int AdminTokenUpdate(Session& session, const AdminTokenFlags& flags) {
  v1::UpdateAdminTokenRequest request;
  request.set_id(flags.id);
  request.set_owner(flags.token.owner());
  Apply(flags.write, request.mutable_options());
  v1::UpdateAdminTokenResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? session.PrintWrite(&response.admin_token(), response.propagation(), flags.write, true)
                     : session.Fail(status);
}

int AdminTokenRevoke(Session& session, const AdminTokenFlags& flags) {
  v1::RevokeAdminTokenRequest request;
  request.set_id(flags.id);
  Apply(flags.write, request.mutable_options());
  v1::RevokeAdminTokenResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? session.PrintWrite(nullptr, response.propagation(), flags.write, true) : session.Fail(status);
}

int WhoAmI(Session& session) {
  v1::WhoAmIResponse response;
  if (const grpc::Status status = session.Call(v1::WhoAmIRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintEntity(session.out, session.format, protojson::ToJson(response));
  return kOk;
}

}  // namespace

void AddAccess(CLI::App& app, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<AdminTokenFlags>();
  const auto leaf = [&action](CLI::App& parent, const std::string& name, const std::string& help,
                              std::function<int(Session&)> work) {
    CLI::App* verb = parent.add_subcommand(name, help);
    verb->callback([&action, work = std::move(work)] { action = work; });
    return verb;
  };
  const auto login_flags = std::make_shared<LoginFlags>();
  CLI::App* login =
      leaf(app, "login", "Sign in with SSO", [login_flags](Session& s) { return Login(s, *login_flags); });
  CLI::App& sign_in = *app.add_subcommand("sign-in", "Check the setup of the identity provider");
  sign_in.require_subcommand(1);
  CLI::App* test = leaf(sign_in, "test", "Show the claims of a real login, and the key or role that they give",
                        [login_flags](Session& s) { return SignInTest(s, *login_flags); });
  test->add_option("URL", login_flags->gateway, "The gateway's public URL, for developer sign-in; default: admin SSO");
  for (CLI::App* verb : {login, test}) {
    verb->add_option("--issuer", login_flags->issuer, "OpenID issuer; default: the node's");
    verb->add_option("--client-id", login_flags->client_id, "OAuth client id");
    verb->add_option("--scopes", login_flags->scopes, "Scopes, separated by spaces");
    verb->add_option("--issuer-ca", login_flags->ca_file, "CA certificate (PEM) of the issuer or the gateway");
    verb->add_flag("--use-proxy", login_flags->use_proxy, "Reach the issuer through HTTPS_PROXY");
    verb->add_flag("!--no-browser", login_flags->browser, "Print the URL instead of opening a browser");
  }
  leaf(app, "logout", "Delete the saved login for this address", Logout);
  leaf(app, "whoami", "Show your name, role and permissions", WhoAmI);
  CLI::App& tokens = *app.add_subcommand("tokens", "Manage admin tokens and their roles (RBAC)");
  tokens.require_subcommand(1);
  CLI::App* create = leaf(tokens, "create", "Create a token and print it once",
                          [flags](Session& s) { return AdminTokenCreate(s, *flags); });
  create
      ->add_option_function<std::string>(
          "--name", [flags](const std::string& v) { flags->token.set_name(v); }, "Name, as shown in the audit log")
      ->required();
  create
      ->add_option_function<std::string>(
          "--role", [flags](const std::string& v) { flags->token.set_role(absl::AsciiStrToLower(v)); },
          "viewer, deployer, operator, admin or team")
      ->required();
  create->add_option_function<std::string>(
      "--user-path", [flags](const std::string& v) { flags->token.set_user_path(v); },
      "User path that a team token manages");
  create->add_option("--expires", flags->expires, "a date, an RFC 3339 time, a duration from now (30d), or never");
  const auto set_owner = [flags](const std::string& person) { flags->token.set_owner(person); };
  create->add_option_function<std::string>("--owner", set_owner, "The person whose block stops the token");
  CLI::App* update = leaf(tokens, "update", "Change the owner of a token",
                          [flags](Session& s) { return AdminTokenUpdate(s, *flags); });
  update->add_option_function<std::string>("--owner", set_owner, "The person whose block stops the token, or ''")
      ->required();
  leaf(tokens, "list", "List admin tokens", AdminTokenList);
  CLI::App* get = leaf(tokens, "get", "Show one entry", [flags](Session& s) { return AdminTokenGet(s, flags->id); });
  CLI::App* rotate = leaf(tokens, "rotate", "Replace the secret; the old one stops working after --overlap",
                          [flags](Session& s) { return AdminTokenRotate(s, *flags); });
  rotate->add_option("--overlap", flags->overlap, "Keep the old secret valid this long, such as 1h");
  CLI::App* revoke = leaf(tokens, "revoke", "Revoke a token and end its sessions",
                          [flags](Session& s) { return AdminTokenRevoke(s, *flags); });
  for (CLI::App* const named : {get, update, rotate, revoke}) {
    named->add_option("NAME", flags->id, "Name or id")->required();
  }
  for (CLI::App* const writes : {create, update, rotate, revoke}) {
    AddWaitFlags(writes, flags->write);
  }
}

}  // namespace aurora::ctl
