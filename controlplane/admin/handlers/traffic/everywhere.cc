// Calls about traffic, which each node logs for itself: asked of all nodes, and answered to them.
#include "controlplane/admin/handlers/traffic/everywhere.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controlplane/admin/handlers/chores.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/on_worker.h"
#include "controlplane/admin/usage/merge.h"
#include "controlplane/policy/kinds/field.h"

namespace aurora::admin {
namespace {

constexpr int64_t kDayMs = 86'400'000;

void FindUserPath(v1::UsageFilter* filter) {
  filter->set_user_path(kinds::AskedUserPath(filter->user_path()));
}

}  // namespace

void Handlers::AnswerPeer(const std::string& method, const std::string& request, Reply<std::string> reply) {
  const auto own = [this](const auto& r, auto done) { Own(r, std::move(done)); };
  if (method == "GetUsageSummary") {
    Decoded<v1::GetUsageSummaryRequest, v1::GetUsageSummaryResponse>(request, own, std::move(reply));
  } else if (method == "ListUsage") {
    Decoded<v1::ListUsageRequest, v1::ListUsageResponse>(request, own, std::move(reply));
  } else if (method == "Explain") {
    Decoded<v1::ExplainRequest, v1::ExplainResponse>(request, own, std::move(reply));
  } else if (method == "ListAudit") {
    Decoded<v1::ListAuditRequest, v1::ListAuditResponse>(request, own, std::move(reply));
  } else if (method == "GetAudit") {
    Decoded<v1::GetAuditRequest, v1::GetAuditResponse>(request, own, std::move(reply));
  } else if (method == "UsageTotals") {
    Decoded<v1::UsageTotalsRequest, v1::UsageTotalsResponse>(request, own, std::move(reply));
  } else if (method == "AuditMarks") {
    Decoded<v1::AuditMarksRequest, v1::AuditMarksResponse>(request, own, std::move(reply));
  } else if (method == "AuditCopies") {
    Decoded<v1::AuditCopiesRequest, v1::AuditCopiesResponse>(request, own, std::move(reply));
  } else if (method == "Handover") {
    Decoded<v1::HandoverRequest, v1::HandoverResponse>(request, own, std::move(reply));
  } else if (method == "CheckAudit") {
    Decoded<v1::CheckAuditRequest, v1::VerifyAuditResponse>(request, own, std::move(reply));
  } else if (method == kLeafCall) {
    AnswerLeaf(request, std::move(reply));
  } else if (method == "Forwarded") {
    AnswerForwarded(request, std::move(reply));
  } else if (!deps_.other_questions || !deps_.other_questions(method, request, reply)) {
    reply(absl::UnimplementedError("its version does not support this query"));
  }
}

void Handlers::Handle(const Caller&, const v1::GetUsageSummaryRequest& r, Reply<v1::GetUsageSummaryResponse> reply) {
  using Response = v1::GetUsageSummaryResponse;
  v1::GetUsageSummaryRequest request = r;  // with its times, so that all nodes answer about the same ones
  FindUserPath(request.mutable_filter());
  if (!request.has_until()) {
    SetMillis(deps_.unix_ms(), request.mutable_until());
  }
  if (!request.has_since()) {
    SetMillis(deps_.unix_ms() - kDayMs, request.mutable_since());
  }
  auto shared = std::make_shared<Reply<Response>>(std::move(reply));
  Everywhere<v1::GetUsageSummaryRequest, Response>(
      {deps_, *worker_}, "GetUsageSummary", request, [this](const auto& own, auto done) { Own(own, std::move(done)); },
      [](const Response& part, Response* all) { traffic::Merge(part, all); },
      [this, shared, request](absl::StatusOr<Response> answer) { Complete(request, std::move(answer), shared); });
}

void Handlers::Complete(const v1::GetUsageSummaryRequest& r, absl::StatusOr<v1::GetUsageSummaryResponse> answer,
                        const std::shared_ptr<Reply<v1::GetUsageSummaryResponse>>& reply) {
  using Response = v1::GetUsageSummaryResponse;
  const bool removed = deps_.cluster != nullptr && !r.node_id().empty() && absl::IsNotFound(answer.status());
  if (!answer.ok() && !removed) {
    (*reply)(std::move(answer));
    return;
  }
  // On the worker's thread, like all that reads the kept sums.
  const bool by_key = r.group_by() == "auth_key";
  OnWorker(*worker_, Reply<Response>([this, by_key, reply](absl::StatusOr<Response> done) {
    if (done.ok() && by_key) {
      NameKeys(*deps_.store, *std::move(done), std::move(*reply));
    } else {
      (*reply)(std::move(done));
    }
  }),
           [this, r, all = answer.ok() ? *answer : Response(),
            status = answer.status()]() mutable -> absl::StatusOr<Response> {
             chores_->usage().AddMissing(r, &all);
             if (!status.ok() && all.nodes().empty()) {
               return status;
             }
             *all.mutable_since() = r.since();
             *all.mutable_until() = r.until();
             traffic::Sort(&all);
             return std::move(all);
           });
}

void Handlers::Own(const v1::UsageTotalsRequest& r, Reply<v1::UsageTotalsResponse> reply) {
  OnWorker(*worker_, std::move(reply), [this, r] { return chores_->usage().Answer(r); });
}

void Handlers::Own(const v1::HandoverRequest& r, Reply<v1::HandoverResponse> reply) {
  const auto shared = std::make_shared<Reply<v1::HandoverResponse>>(std::move(reply));
  chores_->TakeOver(r.node_id(), [shared](const absl::Status& status) {
    status.ok() ? (*shared)(v1::HandoverResponse()) : (*shared)(status);
  });
}

void Handlers::Handle(const Caller&, const v1::ListUsageRequest& r, Reply<v1::ListUsageResponse> reply) {
  const auto page = PageOf(r.page_size(), r.page_token());
  if (!page.ok()) {
    reply(page.status());
    return;
  }
  v1::ListUsageRequest request = r;
  FindUserPath(request.mutable_filter());
  Everywhere<v1::ListUsageRequest, v1::ListUsageResponse>(
      {deps_, *worker_}, "ListUsage", request, [this](const auto& own, auto done) { Own(own, std::move(done)); },
      [size = page->size](v1::ListUsageResponse part, v1::ListUsageResponse* all) {
        traffic::Merge(std::move(part), size, all);
      },
      std::move(reply));
}

// This node's log is asked first, then all others.
void Handlers::FindEverywhere(const v1::ExplainRequest& r, Reply<v1::ExplainResponse> reply) {
  using Response = v1::ExplainResponse;
  Own(r, [cluster = deps_.cluster, bytes = r.SerializeAsString(),
          reply = std::move(reply)](absl::StatusOr<Response> answer) mutable {
    if (cluster == nullptr || !absl::IsNotFound(answer.status())) {
      reply(std::move(answer));
      return;
    }
    cluster->AskPeers(
        "", "Explain", bytes, kPeersAnswerWithin,
        [none = answer.status(), reply = std::move(reply)](const PeerAnswers& answers) mutable {
          std::string silent;
          for (const auto& [node_id, found] : answers) {
            Response response;
            if (found.ok() && response.ParseFromString(*found)) {
              reply(std::move(response));
              return;
            }
            if (!absl::IsNotFound(found.status())) {
              silent += (silent.empty() ? "" : ", ") + node_id;
            }
          }
          reply(silent.empty() ? none : NotFound(std::string(Std(none.message())) + "; no response from " + silent));
        });
  });
}

}  // namespace aurora::admin
