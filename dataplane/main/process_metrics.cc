#include "dataplane/main/process_metrics.h"

#include <algorithm>
#include <utility>

#include "shared/uv/loop.h"

namespace aurora::server {
namespace {

// These tokens are no further types of aurora_usage_tokens_total, because a sum over that would count them twice.
void CollectPromptCache(const metering::TeamSpend::Series& series, metrics::Labels labels,
                        metrics::Families& families) {
  families.Counter("aurora_usage_prompt_cache_gain_usd_total",
                   "Savings of requests that prompt caching made cheaper. Subtract the loss for net savings.", labels,
                   static_cast<double>(series.cache_gain_nano_usd) / 1e9);
  families.Counter("aurora_usage_prompt_cache_loss_usd_total",
                   "Extra cost of requests whose cache writes cost more than their cache reads saved.", labels,
                   static_cast<double>(series.cache_loss_nano_usd) / 1e9);
  labels.emplace_back("type", "");
  for (const auto& [type, tokens] :
       {std::pair("read", series.cache_read_tokens), {"write", series.cache_write_tokens}}) {
    labels.back().second = type;
    families.Counter("aurora_usage_prompt_cache_tokens_total",
                     "Input tokens that were read from or written to a provider's prompt cache.", labels,
                     static_cast<double>(tokens));
  }
}

void CollectSpend(const std::vector<metering::TeamSpend::Series>& spend, metrics::Families& families) {
  for (const metering::TeamSpend::Series& series : spend) {
    metrics::Labels labels = {{"team", series.team}, {"provider", series.provider}, {"model", series.model}};
    families.Counter("aurora_usage_cost_usd_total", "Cost of requests, by top-level team.", labels,
                     static_cast<double>(series.cost_nano_usd) / 1e9);
    CollectPromptCache(series, labels, families);
    labels.emplace_back("type", "");
    for (const auto& [type, tokens] : {std::pair("input", series.input_tokens), {"output", series.output_tokens}}) {
      labels.back().second = type;
      families.Counter("aurora_usage_tokens_total", "Tokens of requests, by top-level team.", labels,
                       static_cast<double>(tokens));
    }
  }
}

}  // namespace

void ProcessMetrics::SetLimits(const quota::Counts& counts, std::vector<limits::BudgetUse> budgets) {
  const std::lock_guard lock(mu_);
  counts_ = counts;
  budgets_ = std::move(budgets);
}

void ProcessMetrics::CollectInto(metrics::Families& families) const {
  families.Gauge("aurora_config_last_reload_successful", "0 while aurora.db cannot be read.", {}, policy_ok_ ? 1 : 0);
  families.Gauge("aurora_policy_left_out", "Policy rows that this node skips; its log names them.", {},
                 static_cast<double>(left_out_.load(std::memory_order_relaxed)));
  families.Counter("aurora_secrets_decrypt_errors_total", "Provider credentials that could not be decrypted.", {},
                   static_cast<double>(decrypt_errors_.load(std::memory_order_relaxed)));
  families.Gauge("aurora_secrets_sealed_with_other_key",
                 "Stored secrets that are encrypted with a key other than the current one.", {},
                 static_cast<double>(sealed_with_other_.load(std::memory_order_relaxed)));
  families.Gauge("aurora_role_page_valid", "0 while the role page is invalid.", {},
                 page_.problem().empty() ? 1 : 0);
  families.Counter("aurora_role_page_problems_total", "Times the role page stopped being valid.", {},
                   static_cast<double>(role_page_problems_.load(std::memory_order_relaxed)));
  families.Gauge("aurora_body_memory_bytes", "Memory that bodies in flight and connections have reserved.", {},
                 bodies_ == nullptr ? 0 : static_cast<double>(bodies_->used()));
  families.Gauge("aurora_connection_memory_bytes", "The part of aurora_body_memory_bytes for TLS and write queues.",
                 {}, bodies_ == nullptr ? 0 : static_cast<double>(bodies_->connection_bytes()));
  families.Gauge("aurora_body_memory_limit_bytes", "Memory that bodies in flight and connections may use.", {},
                 bodies_ == nullptr ? 0 : static_cast<double>(bodies_->total()));
  const metering::Counters usage = writer_.counters();
  families.Counter("aurora_usage_records_written_total", "Usage records written to traffic.db.", {},
                   static_cast<double>(usage.written));
  families.Counter("aurora_usage_records_dropped_total", "Usage records lost, by reason.", {{"reason", "disk"}},
                   static_cast<double>(usage.dropped_disk));
  families.Counter("aurora_usage_write_errors_total", "Failed attempts to write traffic.db.", {},
                   static_cast<double>(usage.errors));
  families.Gauge("aurora_usage_alarm", "1 while usage records cannot be written.", {}, usage.alarm ? 1 : 0);
  CollectSpend(writer_.spend(), families);
  for (const auto& [role, end] : {std::pair("server", &certificate_end_), {"cluster", &peer_certificate_end_}}) {
    if (const int64_t at = end->load(std::memory_order_relaxed); at > 0) {
      families.Gauge("aurora_tls_certificate_not_after_timestamp_seconds", "Expiry time of the current certificate.",
                     {{"role", role}}, static_cast<double>(at));
    }
  }
  const int64_t divisor = share_divisor_;
  families.Gauge("aurora_ratelimit_local_share_ratio",
                 "Fraction of each limit that this leaf may use without a hub; 0 with a hub, and on a hub.", {},
                 divisor == 0 ? 0 : 1 / static_cast<double>(divisor));
  const Instant totals_at = totals_at_;
  families.Gauge("aurora_ratelimit_totals_age_seconds",
                 "Age of this leaf's copy of the spent totals; -1 if no hub has sent any, and on a hub.", {},
                 totals_at == Instant::Never() ? -1 : (uv::Loop::Now() - totals_at).seconds());
  const std::lock_guard lock(mu_);
  families.Gauge("aurora_ratelimit_active", "Limits and budgets with a non-zero counter.", {},
                 static_cast<double>(counts_.active));
  for (const auto& [state, nodes] :
       {std::pair("heard", counts_.heard), {"down", counts_.down}, {"cut_off", counts_.cut_off}}) {
    families.Gauge("aurora_ratelimit_peers", "Other nodes that count the same limits.", {{"state", state}},
                   static_cast<double>(nodes));
  }
  for (const limits::BudgetUse& budget : budgets_) {
    families.Gauge(
        "aurora_budget_spent_ratio",
        "Fraction of a budget spent in this period, for the 500 fullest and up to 5000 that are nearly spent. "
        "`path:/eng/*` is the fullest one below /eng that belongs to no declared team, such as a person's.",
        {{"budget", budget.name}}, budget.spent);
  }
}

}  // namespace aurora::server
