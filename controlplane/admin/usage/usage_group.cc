#include "controlplane/admin/usage/usage_group.h"

#include <algorithm>
#include <array>

namespace aurora::traffic {
namespace {

struct GroupField {
  sums::Number number;
  void (v1::UsageGroup::*set)(int64_t);
};
#define AURORA_GROUP_FIELD(number, name)      \
  GroupField {                                \
    sums::number, &v1::UsageGroup::set_##name \
  }
constexpr std::array kGroupFields = {AURORA_GROUP_FIELD(kRequests, requests),
                                     AURORA_GROUP_FIELD(kAttempts, attempts),
                                     AURORA_GROUP_FIELD(kInputTokens, input_tokens),
                                     AURORA_GROUP_FIELD(kOutputTokens, output_tokens),
                                     AURORA_GROUP_FIELD(kCostNanoUsd, cost_nano_usd),
                                     AURORA_GROUP_FIELD(kCachedInputTokens, cached_input_tokens),
                                     AURORA_GROUP_FIELD(kCacheCreationInputTokens, cache_creation_input_tokens),
                                     AURORA_GROUP_FIELD(kReasoningTokens, reasoning_tokens),
                                     AURORA_GROUP_FIELD(kErrors, errors),
                                     AURORA_GROUP_FIELD(kRejected, rejected),
                                     AURORA_GROUP_FIELD(kProviderErrors, provider_errors),
                                     AURORA_GROUP_FIELD(kFailedAttempts, failed_attempts),
                                     AURORA_GROUP_FIELD(kUnpriced, unpriced),
                                     AURORA_GROUP_FIELD(kRescuedByRetry, rescued_by_retry),
                                     AURORA_GROUP_FIELD(kRescuedByFallback, rescued_by_fallback),
                                     AURORA_GROUP_FIELD(kRescuedByNode, rescued_by_node),
                                     AURORA_GROUP_FIELD(kTruncated, truncated),
                                     AURORA_GROUP_FIELD(kRefused, refused),
                                     AURORA_GROUP_FIELD(kEstimated, estimated),
                                     AURORA_GROUP_FIELD(kEstimatedCostNanoUsd, estimated_cost_nano_usd)};
#undef AURORA_GROUP_FIELD
// The fields of prompt caching and of the first token each take two numbers, and the places of two names have none.
static_assert(kGroupFields.size() == sums::kNumbers - 6);

}  // namespace

void FillGroup(const sums::Sums& sums, v1::UsageGroup* group) {
  for (const GroupField& field : kGroupFields) {
    (group->*field.set)(sums[field.number]);
  }
  group->set_total_tokens(group->input_tokens() + std::min(group->output_tokens(), INT64_MAX - group->input_tokens()));
  group->set_cost_usd(static_cast<double>(group->cost_nano_usd()) / 1e9);
  group->set_prompt_cache_hit_rate(sums.PromptCacheHitRate());
  group->set_prompt_cache_savings_nano_usd(sums.PromptCacheSavings());
  group->set_prompt_cache_savings_usd(static_cast<double>(sums.PromptCacheSavings()) / 1e9);
  group->set_first_token_ms(sums[sums::kFirstTokenMs] / std::max<int64_t>(sums[sums::kTimedStreams], 1));
  group->set_latency_p50_ms(sums.latencies.PercentileMs(0.5));
  group->set_latency_p95_ms(sums.latencies.PercentileMs(0.95));
  if (sums[sums::kRequests] > 0 && sums.last_start_s > 0) {
    group->mutable_last_used_at()->set_seconds(sums.last_start_s);
  }
}

}  // namespace aurora::traffic
