#include "dataplane/telemetry/metering/team_spend.h"

#include <algorithm>

#include "shared/base/utf8.h"

namespace aurora::metering {
namespace {

constexpr std::string_view kOtherLabel = "other";

uint64_t NotNegative(int64_t number) {
  return static_cast<uint64_t>(std::max<int64_t>(number, 0));
}

// A person who is in no team counts under "/", like a key without a team.
std::string_view TeamLabelOf(const model::UsageRecord& record) {
  const std::string_view path = record.user_path.view();
  const std::string_view top = path.substr(0, path.find('/', 1));
  const bool is_person = top.contains('@') || (record.names_person && top == path);
  return is_person ? "/" : top;
}

}  // namespace

TeamSpend::Series& TeamSpend::Find(std::string_view team, std::string_view provider, std::string_view model) {
  if (last_ != nullptr && last_->model == model && last_->team == team && last_->provider == provider) {
    return *last_;
  }
  labels_.assign(team).append("\n").append(provider).append("\n").append(model);
  if (const auto found = by_labels_.find(labels_); found != by_labels_.end()) {
    return *(last_ = found->second);
  }
  // A name may have been cut inside a character, and one such label would fail the whole scrape.
  if (team != kOtherLabel && !teams_.contains(team) && (teams_.size() >= kTeamsMax || !IsUtf8(team))) {
    return Find(kOtherLabel, provider, model);
  }
  if ((provider != kOtherLabel || model != kOtherLabel) && (series_.size() >= kSeriesMax || !IsUtf8(model))) {
    return Find(team, kOtherLabel, kOtherLabel);
  }
  teams_.emplace(team);
  last_ = &series_.emplace_back(Series{std::string(team), std::string(provider), std::string(model)});
  by_labels_.emplace(labels_, last_);
  return *last_;
}

void TeamSpend::Add(const UsageRing& ring, size_t count) {
  const std::lock_guard lock(mutex_);
  for (size_t i = 0; i < count; ++i) {
    const model::UsageRecord& record = ring.At(i);
    if (!record.metered || (record.tokens.input | record.tokens.output | record.cost_nano_usd) == 0) {
      continue;
    }
    Series& series = Find(TeamLabelOf(record), record.provider.view(), record.model.view());
    series.input_tokens += NotNegative(record.tokens.input);
    series.output_tokens += NotNegative(record.tokens.output);
    series.cost_nano_usd += NotNegative(record.cost_nano_usd);
    series.cache_read_tokens += NotNegative(record.tokens.cached_input);
    series.cache_write_tokens += NotNegative(record.tokens.cache_creation_input);
    series.cache_gain_nano_usd += NotNegative(record.prompt_cache_savings_nano_usd);
    series.cache_loss_nano_usd += NotNegative(-record.prompt_cache_savings_nano_usd);
  }
}

std::vector<TeamSpend::Series> TeamSpend::Read() const {
  const std::lock_guard lock(mutex_);
  return {series_.begin(), series_.end()};
}

}  // namespace aurora::metering
