#include "controlplane/admin/handlers/spend/spike_watch.h"

#include <string>
#include <string_view>
#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/people/named_usage.h"
#include "controlplane/admin/usage_copies/keeper.h"

namespace aurora::admin {
namespace {

// In the store's table meta: a line with a day, and one for each team that was reported on it.
constexpr std::string_view kMetaReportedSpikes = "reported_spikes";

}  // namespace

void SpikeWatch::Tick(int64_t now_ms) {
  if (!look_.TakeTurn(now_ms)) {
    return;
  }

  const int64_t today_s = sums::StartOf(sums::TimeUnit::kDay, now_ms / 1000);
  v1::GetUsageSummaryRequest request;
  request.set_group_by(std::string(causes::kWatchedBy));
  request.mutable_since()->set_seconds(today_s - causes::kUsualDays * sums::kDayS);
  request.mutable_until()->set_seconds(today_s + sums::kDayS);
  SummarizeByName(deps_, request, *sums::Grouping::Parse(causes::kWatchedBy, ""),
                  [this, today_s](const absl::StatusOr<UsageKeeper::SharedReport>& report) {
                    if (report.ok()) {
                      ReportNew(causes::FindSpikes((*report)->groups, today_s));
                    }
                  });
}

void SpikeWatch::ReportNew(std::vector<causes::Spike> spikes) {
  if (spikes.empty()) {
    return;
  }

  const auto read = [](store::Reader& reader, std::string* reported) {
    *reported = reader.Meta(kMetaReportedSpikes).value_or("");
    return absl::OkStatus();
  };
  const auto report = [this, spikes = std::move(spikes)](const absl::StatusOr<std::string>& stored) {
    const std::string day = sums::TimeLabel(sums::TimeUnit::kDay, spikes.front().day_s) + "\n";
    std::string reported = stored.ok() && stored->starts_with(day) ? *stored : day;
    std::vector<causes::Spike> unreported;
    for (const causes::Spike& spike : spikes) {
      if (stored.ok() && !reported.contains("\n" + spike.team + "\n")) {
        reported += unreported.emplace_back(spike).team + "\n";
      }
    }

    if (!unreported.empty()) {
      deps_.store->SetMeta(std::string(kMetaReportedSpikes), std::move(reported));
      Report(std::move(unreported));
    }
  };
  ReplyFromStore<std::string>(*deps_.store, report, read);
}

void SpikeWatch::Report(std::vector<causes::Spike> spikes) {
  if (spikes.empty()) {
    return;
  }

  const causes::Spike spike = std::move(spikes.back());
  spikes.pop_back();
  v1::CompareUsageRequest request;
  request.mutable_filter()->set_user_path(spike.team);
  request.mutable_since()->set_seconds(spike.day_s);
  request.mutable_until()->set_seconds(spike.day_s + sums::kDayS);
  request.mutable_earlier_since()->set_seconds(spike.usual_day_s);
  request.mutable_earlier_until()->set_seconds(spike.usual_day_s + sums::kDayS);
  traffic_.Handle(Caller{"aurora", ""}, request,
                  [this, spike, spikes = std::move(spikes)](const absl::StatusOr<v1::CompareUsageResponse>& compared) {
                    if (absl::IsUnavailable(compared.status())) {  // This node is stopping.
                      return;
                    }
                    const std::string message =
                        causes::SpikeMessage(spike, compared.value_or(v1::CompareUsageResponse()));
                    deps_.store->AppendEvent("warning", "spend_spike", message);
                    Report(spikes);
                  });
}

}  // namespace aurora::admin
