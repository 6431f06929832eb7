#include "controlplane/admin/handlers/traffic/former_repricing.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/admin/usage/former_logs.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/admin/usage/usage_queries.h"
#include "controlplane/peers/calls.h"
#include "controlplane/service/on_worker.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {
namespace {

// A node responds to this with no row, but with the start of its log.
v1::ListUsageRequest EmptyPageOfLog() {
  v1::ListUsageRequest request;
  request.set_page_token("1");
  return request;
}

int64_t LogStartOf(const absl::StatusOr<v1::ListUsageResponse>& page) {
  return page.ok() && !page->nodes().empty() ? traffic::MicrosOf(page->nodes(0).log_starts_at()) : 0;
}

// One page. Each step starts the next one, so only one thread at a time uses it.
class FormerPage : public std::enable_shared_from_this<FormerPage> {
 public:
  FormerPage(RepricingDeps deps, v1::DataPlaneCall::Reprice range, Reply<v1::RepriceUsageResponse> reply)
      : parts_(deps), deps_(deps.deps), range_(std::move(range)), reply_(std::move(reply)) {}

  void Start() {
    deps_.cluster->CallNodes("", peers::kListUsage, EmptyPageOfLog(),
                             [self = shared_from_this()](const PeerAnswers& members) {
                               self->Step(
                                   self->deps_.former_logs->executor(),
                                   [self, members] { return self->RepriceRows(members); }, &FormerPage::OnRows);
                             });
  }

 private:
  template <class Work>
  void Step(service::Executor& executor, Work work, void (FormerPage::*next)()) {
    const auto then = [self = shared_from_this(), next](const absl::StatusOr<bool>& done) {
      done.ok() ? (*self.*next)() : self->reply_(done.status());
    };
    OnWorker<bool>(executor, then, [work = std::move(work)]() -> absl::StatusOr<bool> {
      AURORA_RETURN_IF_ERROR(work());
      return true;
    });
  }

  // A member that does not respond may return with its log, so none of its rows are touched.
  absl::Status RepriceRows(const PeerAnswers& members) {
    traffic::FormerScope scope;
    for (const auto& [node_id, response] : members) {
      scope.present[node_id] = LogStartOf(peers::kListUsage.Decode(response));
    }
    scope.present[deps_.config->cluster.node_id] =
        LogStartOf(traffic::ListUsage(deps_.traffic_path, EmptyPageOfLog(), /*page_size=*/1));

    const auto price = [this](const std::vector<std::string>& batches) -> absl::StatusOr<std::vector<std::string>> {
      AURORA_ASSIGN_OR_RETURN(const v1::RepricedBatches priced, CallDataPlane(batches, /*corrects_budgets=*/false));
      AURORA_RETURN_IF_ERROR(protojson::FromJsonText(priced.counts(), &out_).status());
      return std::vector<std::string>(priced.batches().begin(), priced.batches().end());
    };
    const traffic::LogQuery rows = {
        .since_us = range_.since_us(), .until_us = range_.until_us(), .first_id = range_.after_row()};
    absl::StatusOr<traffic::FormerRepricing> repriced = deps_.former_logs->Reprice(std::move(scope), rows, price);
    AURORA_RETURN_IF_ERROR(InBucket(repriced.status()));
    repriced_ = *std::move(repriced);
    return absl::OkStatus();
  }

  void OnRows() {
    if (repriced_.changes.empty()) {
      Finish();
      return;
    }
    Step(parts_.worker, [this] { return RepriceTotals(); }, &FormerPage::OnTotals);
  }

  absl::Status RepriceTotals() {
    AURORA_ASSIGN_OR_RETURN(traffic::Blocks* const blocks, parts_.services.usage().OpenBlocks());
    return traffic::RepriceBlocks(*blocks, repriced_.changes, deps_.unix_ms());
  }

  // A hub that saw the budgets fall before its totals would raise them again.
  void OnTotals() {
    parts_.services.SpreadTotals([self = shared_from_this()] {
      self->Step(self->parts_.worker, [self] { return self->CorrectBudgets(); }, &FormerPage::Finish);
    });
  }

  absl::Status CorrectBudgets() const {
    std::vector<std::string> batches;
    batches.reserve(repriced_.changes.size());
    for (const traffic::RepricedBatch& change : repriced_.changes) {
      batches.push_back(change.before);
    }
    return CallDataPlane(batches, /*corrects_budgets=*/true).status();
  }

  void Finish() {
    if (!repriced_.written.ok()) {
      reply_(InBucket(repriced_.written));
      return;
    }
    out_.set_next_page_token(repriced_.next_id == 0 ? "" : absl::StrCat(Absl(kFormerPageMark), repriced_.next_id));
    reply_(std::move(out_));
  }

  absl::StatusOr<v1::RepricedBatches> CallDataPlane(const std::vector<std::string>& batches,
                                                    bool corrects_budgets) const {
    v1::DataPlaneCall call;
    v1::DataPlaneCall::RepriceBatches& order = *call.mutable_reprice_batches();
    *order.mutable_range() = range_;
    order.mutable_batches()->Assign(batches.begin(), batches.end());
    order.set_corrects_budgets(corrects_budgets);

    AURORA_ASSIGN_OR_RETURN(const std::string bytes, traffic::CallDataPlane(*deps_.config, call));
    v1::RepricedBatches priced;
    if (!priced.ParseFromString(bytes) || priced.batches_size() != order.batches_size()) {
      return Internal("the response of the data plane cannot be read");
    }
    return priced;
  }

  static absl::Status InBucket(const absl::Status& status) {
    return status.ok() ? status
                       : Unavailable(absl::StrCat("this node's requests are repriced, but not all of those in the "
                                                  "bucket: ",
                                                  status.message()));
  }

  const RepricingDeps parts_;
  const Deps& deps_;
  const v1::DataPlaneCall::Reprice range_;
  const Reply<v1::RepriceUsageResponse> reply_;

  traffic::FormerRepricing repriced_;
  v1::RepriceUsageResponse out_;
};

}  // namespace

void ContinueInBucket(const Deps& deps, v1::RepriceUsageResponse last_page, Reply<v1::RepriceUsageResponse> reply) {
  if (deps.former_logs == nullptr || deps.cluster->IsLeaf()) {
    reply(std::move(last_page));
    return;
  }

  auto on_hubs = [&self = deps.config->cluster.node_id, page = std::move(last_page),
                  reply = std::move(reply)](const PeerAnswers& hubs) mutable {
    if (std::ranges::none_of(hubs, [&self](const auto& hub) { return hub.second.ok() && hub.first < self; })) {
      page.set_next_page_token(absl::StrCat(Absl(kFormerPageMark), 0));
    }
    reply(std::move(page));
  };
  deps.cluster->CallGroup(peers::Group::kHubs, peers::kListUsage, EmptyPageOfLog(), std::move(on_hubs));
}

void RepriceFormerRows(RepricingDeps deps, const v1::DataPlaneCall::Reprice& range,
                       Reply<v1::RepriceUsageResponse> reply) {
  std::make_shared<FormerPage>(deps, range, std::move(reply))->Start();
}

}  // namespace aurora::admin
