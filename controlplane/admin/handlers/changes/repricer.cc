#include "controlplane/admin/handlers/changes/repricer.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/traffic/former_repricing.h"
#include "controlplane/admin/usage/former_logs.h"
#include "shared/fields/stored_form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "shared/schema/reprice_selectors.h"

namespace aurora::admin {
namespace {

// The selectors of the requests that an undo concerns.
struct UndonePrices {
  int64_t from_ms = 0;            // when the earliest of the prices took effect
  std::set<std::string> since;    // for the requests since then
  std::set<std::string> earlier;  // for those before
};

// Whether the undo has removed a price with rates, which `usage reprice` may have given to earlier requests.
bool RemovesRates(const v1::ChangedRow& row) {
  v1::PricingSpec removed;
  return row.has_before() && removed.ParseFromString(fields::FromStoredForm(schema::kPricing, row.before())) &&
         !fields::IsOnlyMultiplier(removed);
}

UndonePrices UndonePricesOf(const v1::ChangeRecord& undo, int64_t now_ms) {
  UndonePrices undone;
  undone.from_ms = now_ms;
  for (const v1::ChangedRow& row : undo.rows()) {
    if (row.kind() == schema::kCatalog) {
      // The prices of a Catalog need no date.
      const std::string selector = std::string(schema::kPricedByCatalog) + row.id();
      undone.since.insert(selector);
      undone.earlier.insert(selector);
    } else if (row.kind() == schema::kPricing) {
      const size_t at = row.id().rfind('@');
      const std::string selector = row.id().substr(0, at);
      if (absl::Time from; absl::ParseTime(absl::RFC3339_full, row.id().substr(at + 1), &from, nullptr)) {
        undone.from_ms = std::clamp<int64_t>(absl::ToUnixMillis(from), 0, undone.from_ms);
      }
      undone.since.insert(selector);
      if (RemovesRates(row)) {
        undone.earlier.insert(std::string(schema::kPricedLater) + selector);
      }
    }
  }
  return undone;
}

}  // namespace

bool Repricer::Add(const Caller& caller, const v1::ChangeRecord& undo, int64_t changed_ms, int64_t now_ms) {
  constexpr int64_t kSlackMs = 2000;  // for clocks and replication
  const auto order = [&caller](const std::set<std::string>& selectors, int64_t since_ms, int64_t until_ms) {
    Order made{{caller.actor, caller.address}, {}};
    made.request.mutable_selectors()->Add(selectors.begin(), selectors.end());
    SetMillis(since_ms, made.request.mutable_since());
    SetMillis(until_ms, made.request.mutable_until());
    return made;
  };

  const UndonePrices undone = UndonePricesOf(undo, now_ms);
  if (undone.since.empty()) {
    return false;
  }
  Schedule(now_ms + 500, order(undone.since, undone.from_ms, now_ms + kSlackMs));
  if (!undone.earlier.empty()) {
    Schedule(now_ms + 500, order(undone.earlier, 0, undone.from_ms));
  }

  // A Catalog has no date of its own, so for it the requests since the change count.
  const bool has_catalog =
      std::ranges::any_of(undo.rows(), [](const v1::ChangedRow& row) { return row.kind() == schema::kCatalog; });
  const int64_t running_since_ms = std::max(changed_ms - kSlackMs, has_catalog ? 0 : undone.from_ms);
  for (const int64_t after_ms : {30'000, 600'000}) {
    Schedule(now_ms + after_ms, order(undone.since, running_since_ms, now_ms + kSlackMs));
  }
  return true;
}

void Repricer::Schedule(int64_t at_ms, Order order) {
  const std::lock_guard lock(mutex_);
  orders_.emplace(at_ms, std::move(order));
}

// It looks several times, because the node may not have the new prices yet, and the bucket may fail.
void Repricer::FollowBucket(int64_t now_ms) {
  constexpr std::array<int64_t, 3> kLookAfterMs = {2000, 30'000, 600'000};
  traffic::FormerLogs* const logs = handlers_.deps().former_logs;
  first_tick_ms_ = first_tick_ms_ == 0 ? now_ms : first_tick_ms_;
  if (logs == nullptr || looks_at_bucket_ == kLookAfterMs.size() ||
      now_ms < first_tick_ms_ + kLookAfterMs[looks_at_bucket_]) {
    return;
  }

  using Afterwards = traffic::FormerLogs::Afterwards;
  const Afterwards afterwards = ++looks_at_bucket_ == kLookAfterMs.size() ? Afterwards::kForget : Afterwards::kRemember;
  logs->executor().PostOrDrop([this, logs, afterwards] {
    if (const std::optional<sums::Interval> starts = logs->FindOwnRepriced(afterwards).value_or(std::nullopt)) {
      Order order{.caller = {"aurora", ""}, .request = {}, .is_for_own_log = true};
      order.caller.node_id = handlers_.deps().config->cluster.node_id;
      SetMillis(starts->after / 1000, order.request.mutable_since());
      SetMillis(starts->last / 1000 + 1, order.request.mutable_until());
      Schedule(0, std::move(order));
    }
  });
}

void Repricer::Tick(int64_t now_ms) {
  FollowBucket(now_ms);

  std::vector<Order> due;
  {
    const std::lock_guard lock(mutex_);
    while (!orders_.empty() && orders_.begin()->first <= now_ms) {
      due.push_back(std::move(orders_.extract(orders_.begin()).mapped()));
    }
  }
  for (const Order& order : due) {
    order.caller.node_id.empty() && handlers_.deps().cluster != nullptr ? Spread(order) : Send(order);
  }
}

void Repricer::Spread(Order order) {
  handlers_.deps().cluster->LiveNodes(
      [this, order = std::move(order)](const absl::StatusOr<std::vector<std::string>>& nodes) mutable {
        for (const std::string& node_id : nodes.value_or(std::vector<std::string>())) {
          order.caller.node_id = node_id;
          Schedule(0, order);
        }
      });
}

void Repricer::Send(const Order& order) {
  const auto on_page = [this, order](const absl::StatusOr<v1::RepriceUsageResponse>& page) {
    if (page.ok() && order.is_for_own_log && page->next_page_token().starts_with(kFormerPageMark)) {
      return;
    }
    if (!page.ok()) {
      const std::string when = order.is_for_own_log ? "like their copies in the bucket" : "after an undo";
      const std::string since = protojson::FormatTime(order.request.since().seconds(), 0);
      handlers_.deps().store->AppendEvent("warning", "reprice_failed",
                                          "requests were not repriced " + when + " (" +
                                              std::string(Std(page.status().message())) +
                                              "); run `aurora-ctl usage reprice --since " + since + "`");
    } else if (!page->next_page_token().empty()) {
      Order next = order;
      next.request.set_page_token(page->next_page_token());
      Schedule(0, std::move(next));
    }
  };
  Serve(handlers_, order.caller, order.request, Reply<v1::RepriceUsageResponse>(on_page));
}

}  // namespace aurora::admin
