#include "tools/aurora-ctl/access/review.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/traffic/log_pages.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

struct AccessFlags {
  std::string key;
  std::string person;
  std::string team;
  std::string provider;
  std::string model;
  std::string concern;
  bool review = false;

  bool NamesCaller() const { return !key.empty() || !person.empty(); }
  bool NamesTarget() const { return !provider.empty() || !model.empty(); }
  bool AsksForGrants() const { return !review && concern.empty() && (NamesCaller() || NamesTarget() || !team.empty()); }
  std::string Path() const { return team.empty() ? "" : PathOfTeam(team); }
};

void PrintAccessNotes(const Session& session, const google::protobuf::RepeatedPtrField<std::string>& notes) {
  for (const std::string& note : notes) {
    session.err << "note: " << Cell(note) << "\n";
  }
}

int ListGrants(Session& session, const AccessFlags& flags) {
  v1::ListAccessRequest request;
  v1::UsageFilter& filter = *request.mutable_filter();
  if (!flags.key.empty()) {
    const absl::StatusOr<std::string> id = UsedKeyId(session, flags.key);
    if (!id.ok()) {
      return session.Fail(kUsage, Std(id.status().message()));
    }
    filter.set_auth_key_id(*id);
  }
  filter.set_person(flags.person);
  filter.set_user_path(flags.Path());
  filter.set_provider(flags.provider);
  filter.set_model(flags.model);
  v1::ListAccessResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  std::vector<Column> columns = {{"KEYS", "keys"}};
  if (flags.NamesCaller() || flags.NamesTarget()) {
    const bool has_sign_in =
        std::ranges::any_of(response.grants(), [](const v1::AccessGrant& grant) { return !grant.sign_in().empty(); });
    columns = {{"KEY", "auth_key_name"},
               {"KEY-ID", "auth_key_id", true},
               {"USER-PATH", "user_path", !flags.NamesTarget()},
               {"SIGN-IN", "sign_in", !has_sign_in}};
  }
  columns.insert(columns.end(), {{"PROVIDER", "provider"},
                                 {"MODEL-OR-TOOL", "model"},
                                 {"REQUESTED-AS", "names"},
                                 {"GUARDRAILS", "guardrails"},
                                 {"BUDGETS", "budgets"}});
  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["grants"], columns);
  PrintAccessNotes(session, response.notes());
  return kOk;
}

int ReviewCredentials(Session& session, const AccessFlags& flags) {
  v1::ReviewAccessRequest request;
  request.mutable_filter()->set_user_path(flags.Path());
  request.set_concern(flags.concern);
  v1::ReviewAccessResponse response;
  if (const grpc::Status status = session.List(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  const Json body = protojson::ToJson(response);
  Print(session.out, session.format, body, body["credentials"],
        {{"KIND", "kind"},
         {"NAME", "name"},
         {"USER-PATH", "user_path"},
         {"OWNER", "owner"},
         {"LAST-USED", "last_used_at"},
         {"CONCERNS", "concerns"},
         {"CREATED", "created_at", true},
         {"ID", "id", true}});
  // The summary comes last, because the list can have thousands of lines.
  if (PrintsTables(session)) {
    session.out << "\nWorking keys: " << response.keys() << ". Working admin tokens: " << response.admin_tokens()
                << ".\n";
    Print(session.out, session.format, body, body["concerns"],
          {{"CONCERN", "concern"}, {"KEYS", "keys"}, {"ADMIN-TOKENS", "admin_tokens"}, {"MEANING", "title"}});
  }
  PrintAccessNotes(session, response.notes());
  WarnOfMissing(session, response.nodes());
  return kOk;
}

}  // namespace

void AddAccessReview(CLI::App& app, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<AccessFlags>();
  CLI::App* const command =
      app.add_subcommand("access", "Show who can use what; without flags, the keys and tokens that need a review");

  // An unset variable in a script must not turn into another question.
  const auto add = [command](const char* flag, std::string& value, const char* help) {
    return command->add_option(flag, value, help)->check([](const std::string& name) {
      return name.empty() ? "want a name" : "";
    });
  };
  add("--team,--user-path", flags->team, "What the keys at and below this path can reach");
  CLI::Option* const review = command->add_flag("--review", flags->review, "Review the keys and tokens of --team");
  CLI::Option* const concern =
      add("--concern", flags->concern, "Review only no_budget, no_owner, no_expiry, unused or provider_admin");
  for (CLI::Option* const option : {add("--key", flags->key, "What this key can reach"),
                                    add("--person", flags->person, "What this person can reach"),
                                    add("--provider", flags->provider, "Who can reach this provider, or mcp:SERVER"),
                                    add("--model", flags->model, "Who can reach this model or tool")}) {
    option->excludes(review, concern);
  }
  AddListFlags(command, list);
  command->callback([&action, flags] {
    action = [flags](Session& s) {
      return flags->AsksForGrants() ? ListGrants(s, *flags) : ReviewCredentials(s, *flags);
    };
  });
}

}  // namespace aurora::ctl
