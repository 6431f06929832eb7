#include "tools/aurora-ctl/traffic/causes.h"

#include <cmath>
#include <cstdint>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/flags.h"
#include "tools/aurora-ctl/traffic/filter.h"
#include "tools/aurora-ctl/traffic/log_pages.h"

namespace aurora::ctl {
namespace {

struct CauseFlags {
  TrafficFlags traffic;
  std::string against;
};

bool IsForPeople(Format format) {
  return format == Format::kTable || format == Format::kWide;
}

double UsdOfNano(int64_t nano_usd) {
  return static_cast<double>(nano_usd) / 1e9;
}

std::string SignedDollars(int64_t nano_usd) {
  return (nano_usd < 0 ? "-" : "+") + Dollars(std::abs(UsdOfNano(nano_usd)));
}

std::string RangeText(const google::protobuf::Timestamp& since, const google::protobuf::Timestamp& until) {
  return "from " + protojson::FormatTime(since.seconds(), 0) + " to " + protojson::FormatTime(until.seconds(), 0);
}

int ExplainCost(Session& session, const CauseFlags& flags) {
  v1::CompareUsageRequest request;
  absl::Status bad = FillFromFlags(session, flags.traffic, &request);
  if (!flags.against.empty()) {
    const bool is_month = flags.against.size() == std::size("2026-11") - 1 && flags.against[4] == '-';
    bad.Update(SetTime("--against", flags.against + (is_month ? "-01" : ""), "since", request.mutable_earlier_since()));
  }
  if (!bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::CompareUsageResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  const bool is_table = IsForPeople(session.format);
  const nlohmann::ordered_json body = protojson::ToJson(response);
  nlohmann::ordered_json rows = body["causes"];
  for (nlohmann::ordered_json& row : rows) {
    const auto nano_usd = row["nano_usd"].get<int64_t>();
    row["usd"] =
        is_table ? nlohmann::ordered_json(SignedDollars(nano_usd)) : nlohmann::ordered_json(UsdOfNano(nano_usd));
    if (is_table && row["user_path"] == "") {
      row["user_path"] = "(all)";
    }
  }
  if (is_table) {
    session.out << Dollars(UsdOfNano(response.cost_nano_usd())) << " " << RangeText(response.since(), response.until())
                << "\n"
                << Dollars(UsdOfNano(response.earlier_cost_nano_usd())) << " "
                << RangeText(response.earlier_since(), response.earlier_until()) << "\n"
                << SignedDollars(response.cost_nano_usd() - response.earlier_cost_nano_usd()) << " in all\n\n";
  }
  Print(session.out, session.format, body, rows,
        {{"CHANGE-USD", "usd"},
         {"WHO", "user_path"},
         {"WHY", "text"},
         {"CAUSE", "cause", true},
         {"MODEL", "model", true}});
  WarnOfMissing(session, response.nodes());
  return kOk;
}

int ListCacheMisses(Session& session, const TrafficFlags& flags) {
  v1::ListCacheMissesRequest request;
  if (const absl::Status bad = FillFromFlags(session, flags, &request); !bad.ok()) {
    return session.Fail(kUsage, Std(bad.message()));
  }
  v1::ListCacheMissesResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }

  const nlohmann::ordered_json body = protojson::ToJson(response);
  nlohmann::ordered_json rows = body["groups"];
  for (nlohmann::ordered_json& row : rows) {
    row["lost_usd"] = UsdOfNano(row["lost_nano_usd"].get<int64_t>());
    row["saving_usd"] = UsdOfNano(row["saving_nano_usd"].get<int64_t>());
    if (IsForPeople(session.format) && row["caused_by"] != "") {
      row["cause"] = row["cause"].get<std::string>() + ", by Aurora's " + row["caused_by"].get<std::string>();
    }
  }
  Print(session.out, session.format, body, rows,
        {{"TEAM", "team"},
         {"PROGRAM", "client_program"},
         {"CAUSE", "cause"},
         {"MISSES", "misses"},
         {"LOST-USD", "lost_usd"},
         {"SAVING-USD", "saving_usd"},
         {"REMEDY", "remedy"},
         {"CAUSED-BY", "caused_by", true},
         {"LOST-TOKENS", "lost_tokens", true},
         {"VENDOR-SAYS", "vendor_diagnosis", true},
         {"EXAMPLE", "log_id", true}});

  if (IsForPeople(session.format)) {
    session.err << Dollars(UsdOfNano(response.lost_nano_usd())) << " lost "
                << RangeText(response.since(), response.until()) << "\n";
  }
  if (response.sample() > 1) {
    session.err << "estimated from one session in " << response.sample()
                << "; a shorter time range, --user-path or --person reads more of them\n";
  }
  if (response.has_complete_since()) {
    session.err << "warning: the log is too long, so requests before "
                << protojson::FormatTime(response.complete_since().seconds(), 0) << " are not counted\n";
  }
  WarnOfMissing(session, response.nodes());
  return kOk;
}

}  // namespace

void AddCauseReports(CLI::App& usage, std::function<int(Session&)>& action) {
  const auto flags = std::make_shared<CauseFlags>();
  CLI::App* const why = usage.add_subcommand("why", "Show why a period has cost more or less than the one before");
  AddTrafficFlagsBut(why, flags->traffic, {"--session", "--node", "--errors"});
  why->add_option("--against", flags->against, "Compare with the period that begins at this time, date or month");
  why->callback([&action, flags] { action = [flags](Session& session) { return ExplainCost(session, *flags); }; });

  CLI::App* const misses =
      usage.add_subcommand("cache-misses", "Show why prompt caches were missed, what that has cost, and the remedies");
  AddTrafficFlagsBut(misses, flags->traffic, {"--provider", "--model", "--alias", "--tag", "--node", "--errors"});
  misses->callback(
      [&action, flags] { action = [flags](Session& session) { return ListCacheMisses(session, flags->traffic); }; });
}

}  // namespace aurora::ctl
