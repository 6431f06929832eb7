#include "controlplane/admin/handlers/traffic/attention.h"

#include <cstdlib>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/access/serve.h"
#include "controlplane/policy/rbac/rights.h"
#include "controlplane/verdicts/attention.h"

namespace aurora::admin {

// One reading of all reports on traffic.
class AttentionReader::Round : public std::enable_shared_from_this<Round> {
 public:
  using Use = std::function<void(const verdicts::TrafficReports&)>;

  Round(Handlers& handlers, Caller caller) : handlers_(handlers), caller_(std::move(caller)) {}

  void Start() {
    constexpr int kLatestRequests = 20;
    Fetch(Usage("provider,team", "-provider_errors", verdicts::kOutageMinutes), reports_.outages);
    Fetch(Usage("provider,model", "-unpriced", /*minutes=*/24 * 60), reports_.prices);

    v1::ListUsageRequest latest;
    latest.set_page_size(kLatestRequests);
    latest.mutable_since()->set_seconds(SecondsAgo(/*minutes=*/15));
    Fetch(latest, reports_.requests);

    v1::ListLimitsRequest budgets;
    budgets.set_search("micro_usd");
    budgets.set_sort("verdict");
    budgets.set_page_size(kRowsRead);
    Fetch(budgets, reports_.budgets);

    if (caller_.role == access::kTeam) {
      // For a whole company this would be the most expensive report, and it would always list a person.
      v1::ListPeopleRequest people;
      people.set_state("over_budget");
      people.set_page_size(kRowsRead);
      Fetch(people, reports_.people);
    } else {
      v1::GetProviderStatusRequest providers;
      providers.set_cluster(true);
      Fetch(providers, reports_.providers);
    }
    CountDown();
  }

  bool IsStale() const {
    constexpr int64_t kSharedMs = 2000;
    const std::scoped_lock lock(mutex_);
    return pending_ == 0 && std::abs(handlers_.deps().unix_ms() - finished_ms_) >= kSharedMs;
  }

  // `use` runs when all reports are there, perhaps at once.
  void Then(Use use) {
    {
      const std::scoped_lock lock(mutex_);
      if (pending_ > 0) {
        waiting_.push_back(std::move(use));
        return;
      }
    }
    use(reports_);
  }

 private:
  static constexpr int kRowsRead = 200;

  int64_t SecondsAgo(int64_t minutes) const { return handlers_.deps().unix_ms() / 1000 - minutes * 60; }

  v1::GetUsageSummaryRequest Usage(const char* group_by, const char* sort, int minutes) const {
    v1::GetUsageSummaryRequest request;
    request.set_group_by(group_by);
    request.set_sort(sort);
    request.set_page_size(kRowsRead);
    request.mutable_since()->set_seconds(SecondsAgo(minutes));
    return request;
  }

  template <class Request, class Response>
  void Fetch(const Request& request, verdicts::Checked<Response>& report) {
    {
      const std::scoped_lock lock(mutex_);
      ++pending_;
    }
    Serve(handlers_, caller_, request,
          Reply<Response>([self = shared_from_this(), &report](absl::StatusOr<Response> response) {
            report = std::move(response);
            self->CountDown();
          }));
  }

  void CountDown() {
    std::vector<Use> waiting;
    {
      const std::scoped_lock lock(mutex_);
      if (--pending_ == 0) {
        finished_ms_ = handlers_.deps().unix_ms();
        waiting.swap(waiting_);
      }
    }
    for (const Use& use : waiting) {
      use(reports_);
    }
  }

  Handlers& handlers_;
  const Caller caller_;
  verdicts::TrafficReports reports_;  // Each is written once, and read only when none is pending.

  mutable std::mutex mutex_;
  int pending_ = 1;  // Start counts too, so that an early response does not finish the round.
  int64_t finished_ms_ = 0;
  std::vector<Use> waiting_;
};

std::shared_ptr<AttentionReader::Round> AttentionReader::RoundFor(const Caller& caller) {
  std::unique_lock lock(mutex_);
  std::erase_if(rounds_, [](const auto& each) { return each.second->IsStale(); });
  std::shared_ptr<Round>& shared = rounds_[absl::StrCat(caller.role, "\n", caller.node_id, "\n", caller.user_path)];
  if (shared != nullptr) {
    return shared;
  }

  auto round = std::make_shared<Round>(handlers_, caller);
  shared = round;
  lock.unlock();
  round->Start();
  return round;
}

void AttentionReader::Read(const Caller& caller, const Reply<v1::GetAttentionResponse>& reply) {
  if (absl::Status permitted =
          caller.unlimited() ? absl::OkStatus() : access::Check(caller.role, "ListLimits", /*only_asks=*/false);
      !permitted.ok()) {
    reply(std::move(permitted));
    return;
  }

  using Status = v1::GetNodeStatusResponse;
  const auto judge = [round = RoundFor(caller), reply](verdicts::Checked<Status> status) {
    round->Then([status = std::move(status), reply](const verdicts::TrafficReports& reports) {
      reply(verdicts::JudgeAttention(status, reports));
    });
  };
  if (caller.role == access::kTeam) {
    judge(std::nullopt);  // A team may see neither nodes nor alarms.
    return;
  }
  v1::GetNodeStatusRequest request;
  request.set_with_cluster(true);
  Serve(handlers_, caller, request, Reply<Status>(judge));
}

}  // namespace aurora::admin
