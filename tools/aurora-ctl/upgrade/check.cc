// The command `upgrade check`. Source: docs/upgrade.md.
#include <functional>
#include <string>

#include <CLI/CLI.hpp>

#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/upgrade/changed_defaults.h"

namespace aurora::ctl {
namespace {

nlohmann::ordered_json RowsOfChange(const ChangedDefault& change, const Survey& survey) {
  auto rows = nlohmann::ordered_json::array();
  for (const Affected& one : change.find(survey)) {
    rows.push_back({{"id", change.id},
                    {"kind", one.kind},
                    {"name", one.name},
                    {"detail", one.detail},
                    {"change", change.change},
                    {"advice", change.advice}});
  }
  return rows;
}

int CheckUpgrade(Session& session) {
  Survey survey;
  if (const grpc::Status status = TakeSurvey(session, survey); !status.ok()) {
    return session.Fail(status);
  }

  auto all = nlohmann::ordered_json::array();
  for (const ChangedDefault& change : ChangedDefaults()) {
    const nlohmann::ordered_json rows = RowsOfChange(change, survey);
    all.insert(all.end(), rows.begin(), rows.end());
    if (PrintsTables(session) && !rows.empty()) {
      session.out << change.change << "\n" << change.advice << "\n";
      Print(session.out, session.format, rows, rows, {{"KIND", "kind"}, {"NAME", "name"}, {"DETAIL", "detail"}});
      session.out << "\n";
    }
  }

  if (PrintsTables(session)) {
    session.out << (all.empty() ? "Nothing that is stored or configured here is affected. " : "")
                << "The changelog has all changes, including those that depend on what clients send.\n";
  } else {
    Print(session.out, session.format, {{"affected", all}}, all,
          {{"ID", "id"}, {"KIND", "kind"}, {"NAME", "name"}, {"DETAIL", "detail"}, {"ADVICE", "advice"}});
  }
  return kOk;
}

}  // namespace

void AddUpgradeCheck(CLI::App& upgrade, std::function<int(Session&)>& action) {
  upgrade.add_subcommand("check", "List the keys, objects and settings that the new defaults of this version affect")
      ->callback([&action] { action = CheckUpgrade; });
}

}  // namespace aurora::ctl
