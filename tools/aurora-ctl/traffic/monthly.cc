#include "tools/aurora-ctl/traffic/monthly.h"

#include <algorithm>
#include <fstream>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "absl/strings/str_format.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/csv.h"
#include "tools/aurora-ctl/traffic/log_pages.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl {
namespace {

struct MonthlyFlags {
  std::string month = "last-month";
  std::string team;
  std::string file;
};

// The cell is exact, so that a spreadsheet's sum equals the bill.
std::string DollarCellOf(int64_t nano_usd) {
  constexpr int64_t kNano = 1'000'000'000;
  return absl::StrFormat("%d.%09d", nano_usd / kNano, nano_usd % kNano);
}

std::string CostCellOf(const v1::UsageGroup& group) {
  return group.cost_nano_usd() == 0 && group.unpriced() > 0 ? "" : DollarCellOf(group.cost_nano_usd());
}

std::string MonthlyCsv(const std::string& month, const v1::GetUsageSummaryResponse& usage) {
  std::string csv;
  AppendCsv({"month", "team", "person", "model", "requests", "input_tokens", "output_tokens", "cost_usd",
             "unpriced_requests", "estimated_requests", "estimated_cost_usd"},
            csv);
  for (const v1::UsageGroup& group : usage.groups()) {
    AppendCsv({month, group.values(0), group.values(1), group.values(2), std::to_string(group.requests()),
               std::to_string(group.input_tokens()), std::to_string(group.output_tokens()), CostCellOf(group),
               std::to_string(group.unpriced()), std::to_string(group.estimated()),
               DollarCellOf(group.estimated_cost_nano_usd())},
              csv);
  }
  return csv;
}

int ExportMonth(Session& session, const MonthlyFlags& flags) {
  v1::GetUsageSummaryRequest request;
  request.set_period(PeriodOf(flags.month));
  if (request.period().empty() || request.period().ends_with("day")) {
    return session.Fail(kUsage, "--month: " + config::Quoted(flags.month) +
                                    " is not a month, want this-month, last-month or one such as 2026-11");
  }
  request.set_group_by("nearest_team,person,model");
  request.mutable_filter()->set_user_path(flags.team);
  session.list.sort = "group";
  v1::GetUsageSummaryResponse usage;
  if (const grpc::Status status = session.List(request, &usage); !status.ok()) {
    return session.Fail(status);
  }
  WarnOfMissing(session, usage.nodes());

  const std::string month = protojson::FormatTime(usage.since().seconds(), 0).substr(0, std::size("2026-11") - 1);
  if (flags.file == "-") {
    session.out << MonthlyCsv(month, usage);
    return kOk;
  }
  std::string team = flags.team.empty() ? "" : PathOfTeam(flags.team);
  std::ranges::replace(team, '/', '-');
  const auto is_missing = [](const v1::NodePart& node) { return !node.trouble().empty() || node.has_as_of(); };
  const char* const end =
      std::any_of(usage.nodes().begin(), usage.nodes().end(), is_missing) ? "-incomplete.csv" : ".csv";
  const std::string path = flags.file.empty() ? "aurora-usage-" + month + team + end : flags.file;

  // Without the byte order mark, Excel misreads names that are not ASCII.
  std::ofstream file(path, std::ios::binary);
  if (!(file << "\xEF\xBB\xBF" << MonthlyCsv(month, usage) << std::flush)) {
    return session.Fail(kUsage, config::Quoted(path) + " cannot be written; name another file with -f");
  }
  PrintEntity(session.out, session.format,
              {{"file", path}, {"rows", usage.groups_size()}, {"unpriced_requests", usage.total().unpriced()}});
  return kOk;
}

}  // namespace

void AddMonthlyExport(CLI::App& usage, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<MonthlyFlags>();
  CLI::App* const command = usage.add_subcommand("export", "Write a month by team, person and model to a CSV file");
  command->add_option("--month,--period", flags->month, "this-month, last-month or one such as 2026-11, in UTC")
      ->capture_default_str();
  command->add_option("--team,--user-path", flags->team, "Only at and below this path");
  command->add_option("-f,--file", flags->file, "Default: aurora-usage-MONTH.csv; - for stdout");
  command->callback([&action, flags] { action = [flags](Session& session) { return ExportMonth(session, *flags); }; });
}

}  // namespace aurora::ctl
