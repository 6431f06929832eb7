#include "tools/aurora-ctl/reconcile/records.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "absl/status/statusor.h"
#include "aurora/v1/admin.pb.h"
#include "shared/http/url.h"
#include "shared/json/parse.h"
#include "shared/protojson/dates.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/reconcile/vendor_api.h"
#include "tools/aurora-ctl/traffic/log_pages.h"

namespace aurora::ctl::reconcile {
namespace {

bool HasUrlOfVendor(const v1::Provider& provider, const Vendor& vendor) {
  const absl::StatusOr<http::Url> url = http::ParseBaseUrl(provider.base_url());
  const bool has_host = url.ok() && ("." + url->host).ends_with(std::string(".") + vendor.host);
  return provider.base_url().empty() || has_host;
}

grpc::Status ReadCandidates(Session& session, const Vendor& vendor, const std::vector<std::string>& named,
                            std::vector<Candidate>& candidates) {
  v1::ListProvidersResponse list;
  if (grpc::Status status = session.List(v1::ListProvidersRequest(), &list); !status.ok()) {
    return status;
  }
  for (const v1::Provider& provider : list.providers()) {
    const bool is_of_vendor = provider.type() == vendor.provider_type && !provider.client_credential();
    if (named.empty() ? !is_of_vendor : !std::ranges::contains(named, provider.name())) {
      continue;
    }
    Candidate candidate{.name = provider.name(), .calls_vendor = !named.empty() || HasUrlOfVendor(provider, vendor)};
    for (const v1::ProviderCredential& credential : provider.credentials()) {
      candidate.credentials[credential.id()] = credential.redacted_value();
    }
    candidates.push_back(std::move(candidate));
  }

  for (const std::string& name : named) {
    if (!std::ranges::contains(candidates, name, &Candidate::name)) {
      candidates.push_back({.name = name, .calls_vendor = true});
    }
  }
  return grpc::Status::OK;
}

StoredPrice StoredPriceOf(const nlohmann::json& entity) {
  StoredPrice price{.selector = TextAt(entity, "selector"),
                    .effective_from_s = TimeAt(entity, "effective_from").value_or(0),
                    .created_at_s = TimeAt(entity, "created_at").value_or(0),
                    .multiplier = NumberAt(entity, "multiplier"),
                    .input_per_mtok = NumberAt(entity, "input_per_mtok"),
                    .output_per_mtok = NumberAt(entity, "output_per_mtok")};
  price.has_rates = !price.multiplier.has_value() || price.input_per_mtok.has_value() ||
                    price.output_per_mtok.has_value() || NumberAt(entity, "per_request").value_or(0) > 0;
  return price;
}

// Returns nothing for requests that no vendor has billed: failures, and hits of the response cache.
std::optional<UsageLine> UsageLineOf(const v1::UsageGroup& group) {
  constexpr int kGroupings = 4;
  if (group.values_size() != kGroupings) {
    return std::nullopt;
  }
  const std::optional<int64_t> day = protojson::ReadDay(group.values(0).substr(0, 10)).value_or(std::nullopt);
  const bool used_nothing = group.cost_nano_usd() == 0 && group.unpriced() == 0 && group.total_tokens() == 0;
  if (!day.has_value() || used_nothing) {
    return std::nullopt;
  }

  UsageLine line{.day = *day, .provider = group.values(1), .credential = group.values(2), .model = group.values(3)};
  const int64_t uncached = group.input_tokens() - group.cached_input_tokens() - group.cache_creation_input_tokens();
  line.tokens[kInputTokens] = static_cast<double>(std::max<int64_t>(uncached, 0));
  line.tokens[kCachedTokens] = static_cast<double>(group.cached_input_tokens());
  line.tokens[kCacheWriteTokens] = static_cast<double>(group.cache_creation_input_tokens());
  line.tokens[kOutputTokens] = static_cast<double>(group.output_tokens());
  line.usd = static_cast<double>(group.cost_nano_usd()) / 1e9;

  // The totals do not say what was estimated. These vendors report usage, so if all of the cost was, it is the price.
  const bool all_is_estimated = group.estimated() > 0 && group.estimated_cost_nano_usd() == group.cost_nano_usd();
  line.lacks_price = all_is_estimated || group.unpriced() > 0;
  line.estimated_usage_usd = all_is_estimated ? 0 : static_cast<double>(group.estimated_cost_nano_usd()) / 1e9;
  return line;
}

grpc::Status ReadUsageLines(Session& session, const DayRange& days, Records& records) {
  v1::GetUsageSummaryRequest request;
  request.mutable_since()->set_seconds(days.first * kSecondsPerDay);
  request.mutable_until()->set_seconds(days.end * kSecondsPerDay);
  request.set_group_by("day,provider,credential,model");
  request.set_sort("group");
  request.set_page_size(1000);

  // Session::List would keep only the nodes of the last page, and a node may fail between two.
  do {
    v1::GetUsageSummaryResponse page;
    if (grpc::Status status = session.Call(request, &page); !status.ok()) {
      return status;
    }
    for (const v1::UsageGroup& group : page.groups()) {
      if (std::optional<UsageLine> line = UsageLineOf(group); line.has_value()) {
        records.usage.push_back(*std::move(line));
      }
    }

    const size_t known = records.missing_nodes.size();
    for (const v1::NodePart& node : page.nodes()) {
      const bool ends_early = node.has_as_of() && node.as_of().seconds() < request.until().seconds();
      if ((!node.trouble().empty() || ends_early) && !std::ranges::contains(records.missing_nodes, node.node_id())) {
        records.missing_nodes.push_back(node.node_id());
      }
    }
    if (records.missing_nodes.size() > known) {
      WarnOfMissing(session, page.nodes());
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return grpc::Status::OK;
}

}  // namespace

grpc::Status ReadRecords(Session& session, const Vendor& vendor, const std::vector<std::string>& providers,
                         const DayRange& days, Records& records) {
  if (grpc::Status status = ReadCandidates(session, vendor, providers, records.candidates); !status.ok()) {
    return status;
  }
  const auto add_price = [&records](const nlohmann::ordered_json& entity) {
    records.prices.push_back(StoredPriceOf(ParseJson(entity.dump())));
  };
  if (grpc::Status status = EachEntity(session, std::string(schema::kPricing), add_price); !status.ok()) {
    return status;
  }
  return ReadUsageLines(session, days, records);
}

}  // namespace aurora::ctl::reconcile
