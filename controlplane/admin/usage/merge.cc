#include "controlplane/admin/usage/merge.h"

#include <algorithm>
#include <limits>
#include <map>
#include <string>
#include <string_view>

#include "controlplane/admin/usage/usage_queries.h"

namespace aurora::traffic {
namespace {

int64_t Plus(int64_t a, int64_t b) {
  return a > std::numeric_limits<int64_t>::max() - b ? std::numeric_limits<int64_t>::max() : a + b;
}

void AddTo(const v1::UsageGroup& part, v1::UsageGroup* sum) {
  sum->set_requests(sum->requests() + part.requests());
  sum->set_errors(sum->errors() + part.errors());
  sum->set_input_tokens(sum->input_tokens() + part.input_tokens());
  sum->set_output_tokens(sum->output_tokens() + part.output_tokens());
  sum->set_cached_input_tokens(sum->cached_input_tokens() + part.cached_input_tokens());
  sum->set_cache_creation_input_tokens(sum->cache_creation_input_tokens() + part.cache_creation_input_tokens());
  sum->set_reasoning_tokens(sum->reasoning_tokens() + part.reasoning_tokens());
  sum->set_total_tokens(sum->total_tokens() + part.total_tokens());
  sum->set_unpriced(sum->unpriced() + part.unpriced());
  sum->set_cost_nano_usd(Plus(sum->cost_nano_usd(), part.cost_nano_usd()));
  sum->set_cost_usd(static_cast<double>(sum->cost_nano_usd()) / 1e9);
}

}  // namespace

void Merge(const v1::GetUsageSummaryResponse& part, v1::GetUsageSummaryResponse* all) {
  AddTo(part.total(), all->mutable_total());
  std::map<std::string_view, int> places;
  for (int i = 0; i < all->groups_size(); ++i) {
    places.emplace(all->groups(i).group(), i);
  }
  for (const v1::UsageGroup& group : part.groups()) {
    if (const auto place = places.find(group.group()); place != places.end()) {
      AddTo(group, all->mutable_groups(place->second));
    } else {
      *all->add_groups() = group;
    }
  }
}

void Sort(v1::GetUsageSummaryResponse* all) {
  auto* const groups = all->mutable_groups();
  std::sort(groups->begin(), groups->end(), [](const v1::UsageGroup& a, const v1::UsageGroup& b) {
    return a.requests() != b.requests() ? a.requests() > b.requests() : a.group() < b.group();
  });
  if (groups->size() > kGroupsMax) {
    groups->DeleteSubrange(kGroupsMax, groups->size() - kGroupsMax);
  }
}

void Merge(v1::ListUsageResponse part, size_t size, v1::ListUsageResponse* all) {
  auto* const entries = all->mutable_entries();
  for (v1::UsageEntry& entry : *part.mutable_entries()) {
    entries->Add(std::move(entry));
  }
  std::sort(entries->begin(), entries->end(), [](const v1::UsageEntry& a, const v1::UsageEntry& b) {
    return a.id() != b.id() ? a.id() > b.id() : a.node_id() < b.node_id();
  });
  // The next page begins below an id, so entries of two nodes with the same id stay on one page.
  size_t kept = std::min(size, static_cast<size_t>(entries->size()));
  while (kept > 0 && kept < static_cast<size_t>(entries->size()) &&
         entries->Get(static_cast<int>(kept)).id() == entries->Get(static_cast<int>(kept) - 1).id()) {
    ++kept;
  }
  const int cut = static_cast<int>(kept);
  if (cut > 0 && (entries->size() > cut || !all->next_page_token().empty() || !part.next_page_token().empty())) {
    all->set_next_page_token(std::to_string(entries->Get(cut - 1).id()));
  }
  entries->DeleteSubrange(cut, entries->size() - cut);
}

}  // namespace aurora::traffic
