// ProcessMetrics: metrics of the whole process: policy, role page, metering, certificate. Thread: the setters on any
// thread; the scraping thread collects. Lifetime: the writer and the page must outlive it. Errors: none. Always:
// counters never fall.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

#include "dataplane/base/memory/body_budget.h"
#include "dataplane/limits/driver/budget_watch.h"
#include "dataplane/telemetry/metering/writer.h"
#include "dataplane/limits/ledger/report.h"
#include "shared/metrics/metrics.h"
#include "shared/rolepage/data_page.h"

namespace aurora::server {

class ProcessMetrics final : public metrics::Source {
 public:
  ProcessMetrics(const metering::Writer& writer, const rolepage::DataPage& page) : writer_(writer), page_(page) {}

  // Before the first collection.
  void SetBodyBudget(std::shared_ptr<const memory::BodyBudget> bodies) { bodies_ = std::move(bodies); }
  void SetPolicyOk(bool ok) { policy_ok_ = ok; }
  void SetLeftOut(uint64_t n) { left_out_ = n; }
  void SetDecryptErrors(uint64_t n) { decrypt_errors_ = n; }
  void SetSealedWithOther(uint64_t n) { sealed_with_other_ = n; }
  void SetCertificateEnd(int64_t unix_s) { certificate_end_ = unix_s; }
  void SetPeerCertificateEnd(int64_t unix_s) { peer_certificate_end_ = unix_s; }
  // What this node knows of the limits that all nodes share, and what is spent of budgets.
  void SetLimits(const quota::Counts& counts, std::vector<limits::BudgetUse> budgets);
  // `divisor`: of the share of a leaf without a hub; 0: none is in use. `totals_at`: Never(): no hub has sent any.
  void SetLeaf(int64_t divisor, Instant totals_at) {
    share_divisor_ = divisor;
    totals_at_ = totals_at;
  }
  void CountRolePageProblem() { role_page_problems_.fetch_add(1, std::memory_order_relaxed); }

 private:
  void CollectInto(metrics::Families& families) const override;

  const metering::Writer& writer_;
  const rolepage::DataPage& page_;
  std::shared_ptr<const memory::BodyBudget> bodies_;
  std::atomic<bool> policy_ok_{false};
  std::atomic<uint64_t> left_out_{0};
  std::atomic<uint64_t> decrypt_errors_{0};
  std::atomic<uint64_t> sealed_with_other_{0};
  std::atomic<uint64_t> role_page_problems_{0};
  std::atomic<int64_t> certificate_end_{0};  // 0 = no TLS
  std::atomic<int64_t> peer_certificate_end_{0};
  std::atomic<int64_t> share_divisor_{0};
  std::atomic<Instant> totals_at_{Instant::Never()};
  mutable std::mutex mu_;
  quota::Counts counts_;                     // guarded by mu_
  std::vector<limits::BudgetUse> budgets_;  // guarded by mu_
};

}  // namespace aurora::server
