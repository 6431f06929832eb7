#include "tools/aurora-ctl/commands/invitations.h"

#include <filesystem>
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"

namespace aurora::ctl {
namespace {

struct InvitationFlags {
  std::string id;
  std::string valid = "1h";
  std::string address;
  std::string out;
};

int RevokeInvitation(Session& session, const std::string& id) {
  v1::RevokeInvitationRequest request;
  request.set_id(id);
  v1::RevokeInvitationResponse response;
  const grpc::Status status = session.Call(request, &response);
  return status.ok() ? kOk : session.Fail(status);
}

int SaveInvitation(Session& session, const v1::CreateInvitationResponse& response, const std::string& path) {
  if (!response.has_invitation()) {
    return session.Fail(kConflict, "a cluster that was set up by hand has no invitations; omit --out for instructions");
  }
  if (const absl::Status written = config::ReplaceFile(path, response.token() + "\n"); !written.ok()) {
    RevokeInvitation(session, response.invitation().id());
    return session.Fail(kUsage, "--out: " + std::string(Std(written.message())));
  }
  return kOk;
}

void PrintInstructions(std::ostream& out, const v1::CreateInvitationResponse& response, const std::string& valid) {
  for (const std::string& step : response.steps()) {
    out << step << "\n";
  }
  out << "Then run this on the new machine:\n\n" << response.command() << "\n\n";
  out << "Or, for the systemd units of the Debian package:\n\n" << response.service_command() << "\n";
  if (response.has_invitation()) {
    out << "\nInvitation " << response.invitation().id() << " admits one node within " << valid
        << ". Keep it secret: it gives access to all provider keys.\n";
  }
}

int CreateInvitation(Session& session, const InvitationFlags& flags) {
  const std::optional<Duration> valid = config::ParseDuration(flags.valid);
  if (!valid.has_value() || valid->millis() < 1000) {
    return session.Fail(kUsage, "--valid: " + config::Quoted(flags.valid) + " is not allowed, want 1s to 24h");
  }
  // The new file takes the place of the old one, which must not be a device or a link such as /dev/stdout.
  std::error_code error;
  const auto target = std::filesystem::symlink_status(flags.out, error);
  if (std::filesystem::exists(target) && !std::filesystem::is_regular_file(target)) {
    return session.Fail(kUsage,
                        "--out: " + config::Quoted(flags.out) + " is not a regular file; -o json prints the token");
  }

  v1::CreateInvitationRequest request;
  request.set_valid_seconds(valid->millis() / 1000);
  request.set_address(flags.address);
  v1::CreateInvitationResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  int code = kOk;
  if (!flags.out.empty()) {
    code = SaveInvitation(session, response, flags.out);
  } else if (PrintsTables(session)) {
    PrintInstructions(session.out, response, flags.valid);
  } else {
    PrintEntity(session.out, session.format, protojson::ToJson(response));
  }
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << warning << "\n";
  }
  return code;
}

int ListInvitations(Session& session) {
  v1::ListInvitationsResponse response;
  if (const grpc::Status status = session.List(v1::ListInvitationsRequest(), &response); !status.ok()) {
    return session.Fail(status);
  }

  const std::vector<Column> columns = {{"ID", "id"},         {"STATE", "state"},     {"EXPIRES", "expires_at"},
                                       {"ISSUER", "issuer"}, {"USED-BY", "used_by"}, {"CREATED-BY", "created_by"}};
  nlohmann::ordered_json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["invitations"], columns);
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << warning << "\n";
  }
  return kOk;
}

}  // namespace

void AddInvitations(CLI::App& cluster, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<InvitationFlags>();
  const auto add = [&action](CLI::App& parent, const char* name, const char* help, std::function<int(Session&)> work) {
    return parent.add_subcommand(name, help)->callback([&action, work = std::move(work)] { action = work; });
  };

  CLI::App* invite = add(cluster, "invite", "Print the command that adds a machine to the cluster",
                         [flags](Session& session) { return CreateInvitation(session, *flags); });
  invite->add_option("--valid", flags->valid, "Validity, at most 24h")->capture_default_str();
  invite->add_option("--address", flags->address, "HOST[:PORT] at which the new node reaches this hub");
  invite->add_option("--out", flags->out, "Write only the invitation to this file, for --invitation-file");

  CLI::App& invitations = *cluster.add_subcommand("invitations", "Manage invitations")->require_subcommand(1);
  add(invitations, "list", "List invitations and the nodes that used them", ListInvitations);
  add(invitations, "revoke", "Revoke an unused invitation",
      [flags](Session& session) { return RevokeInvitation(session, flags->id); })
      ->add_option("ID", flags->id)
      ->required();
}

}  // namespace aurora::ctl
