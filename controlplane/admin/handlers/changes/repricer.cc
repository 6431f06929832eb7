#include "controlplane/admin/handlers/changes/repricer.h"

#include <utility>
#include <vector>

#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {

void Repricer::Add(const Caller& caller, const std::set<std::string>& selectors, int64_t changed_ms, int64_t now_ms) {
  constexpr int64_t kSlackMs = 2000;  // for clocks and replication
  Order order{{caller.actor, caller.address}, {}};
  order.request.mutable_selectors()->Add(selectors.begin(), selectors.end());
  SetMillis(now_ms + kSlackMs, order.request.mutable_until());

  // A price may be backdated, and `usage reprice` also applies it to earlier requests that had none.
  SetMillis(0, order.request.mutable_since());
  Schedule(now_ms + 500, order);

  SetMillis(changed_ms - kSlackMs, order.request.mutable_since());
  for (const int64_t after_ms : {30'000, 600'000}) {
    Schedule(now_ms + after_ms, order);
  }
}

void Repricer::Schedule(int64_t at_ms, Order order) {
  const std::lock_guard lock(mutex_);
  orders_.emplace(at_ms, std::move(order));
}

void Repricer::Tick(int64_t now_ms) {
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
    if (!page.ok()) {
      const std::string since = protojson::FormatTime(order.request.since().seconds(), 0);
      handlers_.deps().store->AppendEvent("warning", "reprice_failed",
                                          "requests were not repriced after an undo (" +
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
