#include "tools/aurora-ctl/commands/people.h"

#include <memory>

#include <CLI/CLI.hpp>

#include "absl/strings/str_join.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/traffic/log_pages.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;

struct PeopleFlags {
  std::string name;
  std::string team;
  std::string period;
  std::string state;
  std::string reason;
  WriteFlags write;
};

void PrintPeople(const Session& session, const Json& body, const Json& people) {
  Print(session.out, session.format, body, WithDollars(session.format, people),
        {{"PERSON", "name"},
         {"STATE", "state"},
         {"TEAMS", "teams"},
         {"KEYS", "keys"},
         {"REQUESTS", "requests"},
         {"COST-USD", "cost_usd"},
         {"BUDGET-USD", "budget.max_usd"},
         {"LEFT-USD", "budget.left_usd"},
         {"LAST-USED", "last_used_at"},
         {"UNPRICED", "unpriced", true},
         {"ESTIMATED", "estimated", true},
         {"USER-PATHS", "user_paths", true}});
}

int PeopleList(Session& session, const PeopleFlags& flags) {
  v1::ListPeopleRequest request;
  request.mutable_filter()->set_user_path(flags.team);
  request.set_period(PeriodOf(flags.period));
  request.set_state(flags.state);
  v1::ListPeopleResponse response;
  Json body;
  const ReportOrder order = {"people", "-cost_nano_usd", "name"};
  if (const grpc::Status status = ReadReport(session, order, request, &response, &body); !status.ok()) {
    return session.Fail(status);
  }
  PrintPeople(session, body, body["people"]);
  WarnOfMissing(session, response.nodes());
  return kOk;
}

void PrintSection(const Session& session, const char* title, const Json& rows, const std::vector<Column>& columns) {
  if (!rows.empty()) {
    Print(session.out << "\n" << title << ":\n", session.format, Json(), rows, columns);
  }
}

int PeopleGet(Session& session, const PeopleFlags& flags) {
  constexpr int kRecentRequests = 10;
  v1::GetPersonRequest request;
  request.set_name(flags.name);
  request.set_period(PeriodOf(flags.period));
  v1::GetPersonResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json body = protojson::ToJson(response);
  PrintPeople(session, body, Json::array({body["person"]}));
  WarnOfMissing(session, response.nodes());
  if (!PrintsTables(session)) {
    return kOk;
  }

  for (Json& budget : body["budgets"]) {
    AddDollarsOfBudget(budget);
  }
  PrintSection(session, "Blocks", body["person"]["blocks"],
               {{"SINCE", "blocked_at"}, {"ONLY-UNDER", "user_path"}, {"BY", "actor"}, {"REASON", "reason"}});
  PrintSection(
      session, "Keys", WithDollars(session.format, body["keys"]),
      {{"NAME", "name"}, {"OWNER", "owner"}, {"STATE", "state"}, {"REQUESTS", "requests"}, {"COST-USD", "cost_usd"}});
  PrintSection(session, "Personal keys", body["personal_keys"],
               {{"NAME", "name"}, {"ENDS-IN", "hint"}, {"CREATED", "created_at"}, {"EXPIRES", "expires_at"}});
  PrintSection(session, "Admin tokens", body["admin_tokens"],
               {{"NAME", "name"}, {"ROLE", "role"}, {"EXPIRES", "expires_at"}, {"LAST-USED", "last_used_at"}});
  PrintSection(session, "Budgets", body["budgets"],
               {{"PATH", "user_path"},
                {"KEY", "auth_key_name"},
                {"PER", "window"},
                {"MODEL-BUDGET", "model_budget"},
                {"MAX-USD", "max_usd"},
                {"LEFT-USD", "left_usd"},
                {"FORECAST-USD", "forecast_usd"}});

  TrafficFlags recent;
  recent.person = flags.name;
  recent.period = flags.period.empty() ? "this_month" : flags.period;
  session.out << "\nRecent requests:\n";
  return RequestsList(session, recent, kRecentRequests);
}

template <class Request, class Response>
grpc::Status WritePerson(Session& session, const PeopleFlags& flags, Request request, Response& response) {
  request.set_name(flags.name);
  Apply(flags.write, request.mutable_options());
  grpc::Status status = session.Call(request, &response);
  for (const std::string& warning : response.warnings()) {
    session.err << "warning: " << Cell(warning) << "\n";
  }
  return status;
}

int PeopleBlock(Session& session, const PeopleFlags& flags) {
  v1::BlockPersonRequest request;
  request.set_reason(flags.reason);
  request.set_user_path(flags.team);
  v1::BlockPersonResponse response;
  if (const grpc::Status status = WritePerson(session, flags, request, response); !status.ok()) {
    return session.Fail(status);
  }

  const v1::Propagation& nodes = response.propagation();
  if (PrintsTables(session)) {
    const std::string paths = absl::StrJoin(response.user_paths(), ", ");
    session.out << Cell("Blocked " + response.person() + (paths.empty() ? " everywhere" : " under " + paths)) << ", on "
                << nodes.enforced() << " of " << nodes.members() << " nodes.\n";
    for (const auto& [title, lines] : {std::pair("Ended", response.ended()), {"Left alone", response.left_alone()}}) {
      session.out << title << ":\n";
      for (const std::string& line : lines) {
        session.out << "  " << Cell(line) << "\n";
      }
    }
  } else {
    PrintEntity(session.out, session.format, protojson::ToJson(response));
  }
  return session.CheckEnforced(nodes, flags.write, /*all_by_default=*/true);
}

template <class Request, class Response>
int ChangePerson(Session& session, const PeopleFlags& flags) {
  Request request;
  if constexpr (requires { request.user_path(); }) {
    request.set_user_path(flags.team);
  }
  Response response;
  if (const grpc::Status status = WritePerson(session, flags, request, response); !status.ok()) {
    return session.Fail(status);
  }
  return session.PrintWrite(Json{{"person", response.person()}}, response.propagation(), flags.write, true);
}

}  // namespace

void AddPeople(CLI::App& group, ListFlags& list, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<PeopleFlags>();
  const auto add = [&](const char* name, const char* help, int (*run)(Session&, const PeopleFlags&)) {
    return group.add_subcommand(name, help)->callback([&action, flags, run] {
      action = [flags, run](Session& session) { return run(session, *flags); };
    });
  };
  CLI::App* const all = add("list", "List people with their spend and budget", PeopleList);
  CLI::App* const get = add("get", "Show a person's keys, budgets, spend and recent requests", PeopleGet);
  CLI::App* const block = add("block", "End all access of a person on all nodes", PeopleBlock);
  CLI::App* const unblock = add("unblock", "Let a person in again; their keys stay disabled",
                                ChangePerson<v1::UnblockPersonRequest, v1::UnblockPersonResponse>);
  CLI::App* const sign_out = add("sign-out", "End a person's sessions and running streams on all nodes",
                                 ChangePerson<v1::SignOutPersonRequest, v1::SignOutPersonResponse>);

  for (CLI::App* const command : {get, block, unblock, sign_out}) {
    command->add_option("name", flags->name, "The person, such as ann@example.com, or their user path")->required();
  }
  for (CLI::App* const command : {all, block, unblock}) {
    command->add_option("--team,--user-path", flags->team, "Only at and below this path");
  }
  block->add_option("--reason", flags->reason, "A note for other administrators");
  for (CLI::App* const command : {block, unblock, sign_out}) {
    AddWaitFlags(command, flags->write);
  }
  AddPeriodFlag(get, flags->period);
  AddPeriodFlag(all, flags->period);
  all->add_option("--state", flags->state)
      ->transform(
          CLI::IsMember({"active", "near_limit", "over_budget", "team_over_budget", "blocked"}, CLI::ignore_case));
  AddListFlags(all, list);
}

std::string PathOfTeam(std::string typed) {
  typed.erase(typed.find_last_not_of('/') + 1);
  return typed.starts_with('/') ? typed : "/" + typed;
}

void AddTeamFlag(CLI::App& command, FlagValues& values) {
  const auto set = [&values](const std::string& team) { values["--user-path"] = PathOfTeam(team); };
  const auto not_root = [](const std::string& team) {
    return PathOfTeam(team) == "/" ? "want a team such as sales" : "";
  };
  command.add_option_function<std::string>("--team", set, "The key's team, such as sales; it sets the user path")
      ->check(not_root)
      ->excludes("--user-path");
}

}  // namespace aurora::ctl
