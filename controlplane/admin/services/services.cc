#include "controlplane/admin/services/services.h"

#include <algorithm>
#include <utility>

namespace aurora::admin {

Services::Services(service::Deps deps, service::Executor& queries, NewReversion new_reversion)
    : deps_(std::move(deps)),
      audit_(deps_, queries),
      marks_(deps_, queries, audit_),
      usage_(deps_, queries),
      failures_(deps_, changes_, std::move(new_reversion)) {}

void Services::Start(peers::Dispatcher& calls) {
  for (service::Service* const one : all_) {
    one->Start(calls);
  }
}

void Services::Tick(int64_t now_ms) {
  for (service::Service* const one : all_) {
    one->Tick(now_ms);
  }
}

void Services::Stop() {
  std::for_each(all_.rbegin(), all_.rend(), [](service::Service* one) { one->Stop(); });
}

void Services::HandOver(std::function<void()> done) {
  own_audit_.Flush();
  audit_.Close();
  handover_.Run(/*attempts=*/4, std::move(done));
}

Reply<v1::RepriceUsageResponse> Services::AfterReprice(Reply<v1::RepriceUsageResponse> reply) {
  return [this,
          reconcile = budgets_.AfterReprice(std::move(reply))](const absl::StatusOr<v1::RepriceUsageResponse>& page) {
    const bool finished = page.ok() && page->next_page_token().empty();
    if (!finished || deps_.cluster == nullptr) {
      reconcile(page);
      return;
    }

    // Until the hubs have copied the new totals, only this disk has the new prices.
    SpreadTotals([reconcile, page] { reconcile(page); });
  };
}

}  // namespace aurora::admin
