#include "tools/aurora-ctl/traffic/monthly.h"

#include <algorithm>
#include <fstream>
#include <memory>
#include <numeric>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "shared/config/value.h"
#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/commands/people.h"
#include "tools/aurora-ctl/csv.h"
#include "tools/aurora-ctl/traffic/grouping.h"
#include "tools/aurora-ctl/traffic/log_pages.h"
#include "tools/aurora-ctl/traffic/report.h"

namespace aurora::ctl {
namespace {

struct MonthlyFlags {
  std::string month = "last-month";
  std::string team;
  std::string file;
  std::vector<std::string> group_by;
  std::string time_zone;
};

// The cell is exact, so that a spreadsheet's sum equals the bill.
std::string DollarCellOf(int64_t nano_usd) {
  constexpr int64_t kNano = 1'000'000'000;
  return absl::StrFormat("%d.%09d", nano_usd / kNano, nano_usd % kNano);
}

std::string CostCellOf(const v1::UsageGroup& group) {
  return group.cost_nano_usd() == 0 && group.unpriced() > 0 ? "" : DollarCellOf(group.cost_nano_usd());
}

// The default columns are those that spreadsheets made for 0.6.0 expect, and further ones follow them.
constexpr std::string_view kDefaultGroupings = "nearest_team,person,model,provider";
constexpr int kGroupingsBeforeNumbers = 3;

std::string MonthlyCsv(const std::string& month, const std::string& group_by,
                       const v1::GetUsageSummaryResponse& usage) {
  std::string csv;
  const auto append = [&](std::string first, std::vector<std::string> values, std::vector<std::string> numbers) {
    const auto first_numbers = numbers.end() - 2;
    const auto first_values = group_by == kDefaultGroupings ? values.begin() + kGroupingsBeforeNumbers : values.end();
    std::vector<std::string> cells = {std::move(first)};
    cells.insert(cells.end(), values.begin(), first_values);
    cells.insert(cells.end(), numbers.begin(), first_numbers);
    cells.insert(cells.end(), first_values, values.end());
    cells.insert(cells.end(), first_numbers, numbers.end());
    AppendCsv(cells, csv);
  };

  std::vector<std::string> titles = absl::StrSplit(group_by, ',');
  if (!std::ranges::contains(titles, "team")) {
    std::ranges::replace(titles, "nearest_team", "team");
  }
  append("month", titles,
         {"requests", "input_tokens", "output_tokens", "cost_usd", "unpriced_requests", "estimated_requests",
          "estimated_cost_usd", "cached_input_tokens", "cache_creation_input_tokens"});
  for (const v1::UsageGroup& group : usage.groups()) {
    append(month, {group.values().begin(), group.values().end()},
           {std::to_string(group.requests()), std::to_string(group.input_tokens()),
            std::to_string(group.output_tokens()), CostCellOf(group), std::to_string(group.unpriced()),
            std::to_string(group.estimated()), DollarCellOf(group.estimated_cost_nano_usd()),
            std::to_string(group.cached_input_tokens()), std::to_string(group.cache_creation_input_tokens())});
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
  request.set_group_by(flags.group_by.empty() ? std::string(kDefaultGroupings) : GroupBy(flags.group_by));
  request.set_time_zone(flags.time_zone);
  request.mutable_filter()->set_user_path(flags.team);
  session.list.sort = "group";
  v1::GetUsageSummaryResponse usage;
  if (const grpc::Status status = session.List(request, &usage); !status.ok()) {
    return session.Fail(status);
  }
  WarnOfMissing(session, usage.nodes());

  const int64_t middle_s = std::midpoint(usage.since().seconds(), usage.until().seconds());
  const std::string month = protojson::FormatTime(middle_s, 0).substr(0, std::size("2026-11") - 1);
  if (flags.file == "-") {
    session.out << MonthlyCsv(month, request.group_by(), usage);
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
  if (!(file << "\xEF\xBB\xBF" << MonthlyCsv(month, request.group_by(), usage) << std::flush)) {
    return session.Fail(kUsage, config::Quoted(path) + " cannot be written; name another file with -f");
  }
  PrintEntity(session.out, session.format,
              {{"file", path}, {"rows", usage.groups_size()}, {"unpriced_requests", usage.total().unpriced()}});
  return kOk;
}

}  // namespace

void AddMonthlyExport(CLI::App& usage, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<MonthlyFlags>();
  CLI::App* const command =
      usage.add_subcommand("export", "Write a month by team, person, model and provider to a CSV file");
  command->add_option("--month,--period", flags->month, "this-month, last-month or one such as 2026-11")
      ->capture_default_str();
  command->add_option("--team,--user-path", flags->team, "Only at and below this path");
  AddGroupByFlag(*command, flags->group_by, "Default: nearest_team,person,model,provider");
  AddTimeZoneFlag(*command, flags->time_zone);
  command->add_option("-f,--file", flags->file, "Default: aurora-usage-MONTH.csv; - for stdout");
  command->callback([&action, flags] { action = [flags](Session& session) { return ExportMonth(session, *flags); }; });
}

}  // namespace aurora::ctl
