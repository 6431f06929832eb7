#include "controlplane/admin/handlers/traffic/quota_usage.h"

#include <algorithm>
#include <array>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/own_providers.h"
#include "shared/protojson/protojson.h"
#include "shared/provider/quota_rules.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

constexpr int kQuotaMinutes = 60;

struct QuotaOwner {
  provider::Type type = provider::Type::kOpenAi;
  int credentials = 1;
};

struct QuotaPolicy {
  std::vector<v1::CapacitySpec> capacities;  // the enabled ones, by name
  std::map<std::string, QuotaOwner> providers;
};

constexpr std::array kQuotaRates = {"requests_per_minute", "tokens_per_minute", "input_tokens_per_minute",
                                    "output_tokens_per_minute"};
using QuotaAmounts = std::array<double, kQuotaRates.size()>;
// By provider/model, and then by minute.
using UseOfModels = std::map<std::string, std::array<QuotaAmounts, kQuotaMinutes>>;

absl::Status ReadQuotaPolicy(const config::Config& config, store::Reader& reader, QuotaPolicy& policy) {
  AURORA_RETURN_IF_ERROR(
      store::VisitAllValues(reader, schema::kCapacity, [&](std::string_view, std::string_view value) {
        if (v1::CapacitySpec spec; spec.ParseFromString(std::string(value)) && spec.enabled()) {
          policy.capacities.push_back(std::move(spec));
        }
        return true;
      }));
  AURORA_RETURN_IF_ERROR(
      store::VisitAllValues(reader, schema::kProvider, [&](std::string_view, std::string_view value) {
        if (v1::ProviderSpec spec; spec.ParseFromString(std::string(value))) {
          policy.providers[spec.name()] = {static_cast<provider::Type>(spec.type()),
                                           std::max(1, spec.credentials_size())};
        }
        return true;
      }));
  for (const config::ProviderConfig& own : config.providers) {
    if (OwnProviderInEffect(config, reader, own.name) != nullptr) {
      policy.providers[own.name] = {.type = own.type};
    }
  }
  return absl::OkStatus();
}

// Returns null if the model counts against none.
const v1::CapacitySpec* CapacityOfModel(const QuotaPolicy& policy, const std::string& provider,
                                        const std::string& model) {
  const v1::CapacitySpec* found = nullptr;
  size_t best = 0;
  for (const v1::CapacitySpec& capacity : policy.capacities) {
    for (const std::string& pattern : capacity.models()) {
      if (const size_t specificity = provider::PatternSpecificity(pattern, provider, model); specificity > best) {
        best = specificity;
        found = &capacity;
      }
    }
  }
  return found;
}

QuotaAmounts QuotaAmountsOf(const v1::UsageGroup& group, provider::Type type, const v1::CapacitySpec& capacity) {
  const int64_t free = provider::CacheReadsAreFree(type) ? group.cached_input_tokens() : 0;
  const auto input = static_cast<double>(group.input_tokens() - free);
  const auto output = static_cast<double>(group.output_tokens());
  const double weight = capacity.has_output_weight() ? capacity.output_weight() : 1;
  const double tokens = provider::CountsOnlyInput(type) ? input : input + output * weight;
  return {static_cast<double>(group.attempts()), tokens, input, output};
}

int CredentialsWithQuota(const QuotaPolicy& policy, const v1::CapacitySpec& capacity) {
  if (capacity.has_per_credential() && !capacity.per_credential()) {
    return 1;
  }
  int credentials = 0;
  for (const auto& [name, owner] : policy.providers) {
    const auto names_it = [&name](const std::string& pattern) { return pattern.starts_with(name + "/"); };
    credentials += std::ranges::any_of(capacity.models(), names_it) ? owner.credentials : 0;
  }
  return std::max(1, credentials);
}

// A capacity that states no rate learns them from the provider, and gets one entry for its requests.
void AddQuotas(const v1::CapacitySpec& capacity, int credentials, const UseOfModels& use,
               v1::GetQuotaUsageResponse& out) {
  const std::array stated = {capacity.requests_per_minute(), capacity.tokens_per_minute(),
                             capacity.input_tokens_per_minute(), capacity.output_tokens_per_minute()};
  const bool states_none = std::ranges::max(stated) == 0;
  for (size_t rate = 0; rate < stated.size(); ++rate) {
    if (stated.at(rate) == 0 && (rate > 0 || !states_none)) {
      continue;
    }
    v1::QuotaUsage& quota = *out.add_quotas();
    quota.set_capacity(capacity.name());
    quota.set_rate(kQuotaRates.at(rate));
    quota.set_credentials(credentials);
    quota.set_quota(static_cast<double>(stated.at(rate)) * credentials);

    std::array<double, kQuotaMinutes> totals = {};
    for (const auto& [model, minutes] : use) {
      v1::QuotaUsage::Series& series = *quota.add_series();
      series.set_model(model);
      for (size_t minute = 0; minute < minutes.size(); ++minute) {
        series.add_used(minutes.at(minute).at(rate));
        totals.at(minute) += minutes.at(minute).at(rate);
      }
    }
    quota.set_peak(std::ranges::max(totals));
  }
}

// `usage` is grouped by minute, provider and model.
v1::GetQuotaUsageResponse QuotaUsageOf(const QuotaPolicy& policy, const v1::GetUsageSummaryResponse& usage,
                                       int64_t since_s) {
  std::map<const v1::CapacitySpec*, UseOfModels> use;
  for (const v1::UsageGroup& group : usage.groups()) {
    if (group.values_size() != 3) {
      continue;
    }
    const auto began = protojson::ParseTime(group.values(0));
    const int64_t minute = began.ok() ? (began->seconds - since_s) / 60 : -1;
    const v1::CapacitySpec* const capacity = CapacityOfModel(policy, group.values(1), group.values(2));
    if (capacity != nullptr && minute >= 0 && minute < kQuotaMinutes) {
      const auto owner = policy.providers.find(group.values(1));
      use[capacity][group.values(1) + "/" + group.values(2)].at(static_cast<size_t>(minute)) =
          QuotaAmountsOf(group, owner == policy.providers.end() ? QuotaOwner().type : owner->second.type, *capacity);
    }
  }

  v1::GetQuotaUsageResponse out;
  *out.mutable_nodes() = usage.nodes();
  for (int64_t minute = 0; minute < kQuotaMinutes; ++minute) {
    out.add_minutes(protojson::FormatTime(since_s + minute * 60, 0));
  }
  for (const v1::CapacitySpec& capacity : policy.capacities) {
    AddQuotas(capacity, CredentialsWithQuota(policy, capacity), use[&capacity], out);
  }
  return out;
}

}  // namespace

void ReadQuotaUsage(Handlers& handlers, const Caller& caller, const Reply<v1::GetQuotaUsageResponse>& reply) {
  if (absl::Status permitted =
          caller.unlimited() ? absl::OkStatus() : access::Check(caller.role, "GetProviderStatus", /*only_asks=*/false);
      !permitted.ok()) {
    reply(std::move(permitted));
    return;
  }

  const Deps& deps = handlers.deps();
  const int64_t since_s = (deps.unix_ms() / 60'000 - (kQuotaMinutes - 1)) * 60;
  v1::GetUsageSummaryRequest request;
  request.set_group_by("minute,provider,model");
  request.set_with_attempts(true);
  request.mutable_since()->set_seconds(since_s);

  using Usage = v1::GetUsageSummaryResponse;
  Serve(handlers, caller, request, Reply<Usage>([&deps, since_s, reply](absl::StatusOr<Usage> usage) {
          if (!usage.ok()) {
            reply(usage.status());
            return;
          }
          ReplyFromStore<v1::GetQuotaUsageResponse>(
              *deps.store, reply,
              [&deps, since_s, usage = *std::move(usage)](store::Reader& reader, v1::GetQuotaUsageResponse* out) {
                QuotaPolicy policy;
                const absl::Status status = ReadQuotaPolicy(*deps.config, reader, policy);
                *out = QuotaUsageOf(policy, usage, since_s);
                return status;
              });
        }));
}

}  // namespace aurora::admin
