// The report of what guardrails have found on all nodes.
#include "controlplane/admin/usage/findings.h"

#include <utility>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/handlers/traffic/everywhere.h"
#include "controlplane/admin/handlers/traffic/person_filter.h"
#include "controlplane/admin/services/services.h"
#include "controlplane/admin/usage/index/log_search.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/service/on_worker.h"

namespace aurora::admin {

void TrafficCalls::Own(const v1::ListFindingsRequest& r, Reply<v1::ListFindingsResponse> reply) {
  OnWorker<v1::ListFindingsResponse>(worker_, std::move(reply), [path = deps_.traffic_path, r] {
    return traffic::CountFindings(path, r, traffic::kSearchWithin);
  });
}

void TrafficCalls::Handle(const Caller& c, const v1::ListFindingsRequest& r, Reply<v1::ListFindingsResponse> reply) {
  using Response = v1::ListFindingsResponse;
  const auto is_empty = [](const Response& out) { return out.guardrails().empty(); };
  reply = PersonFallback(*this, *deps_.store, services_.usage()).Wrap(c, r, is_empty, std::move(reply));
  if (!r.filter().person().empty()) {
    reply(kinds::Bad("person", "is not allowed for findings; give the person's user_path"));
    return;
  }
  v1::ListFindingsRequest request = r;
  request.mutable_filter()->set_user_path(kinds::AskedUserPath(r.filter().user_path()));
  if (const absl::Status status = traffic::CompleteFindingsRequest(deps_.unix_ms(), &request); !status.ok()) {
    reply(status);
    return;
  }
  const auto arrange = [this, request, reply](Response all, const traffic::ArchivedNodes& archived) {
    if (const absl::Status status = Arrange(QueryOf(request, "-requests"), &all); !status.ok()) {
      reply(status);
      return;
    }
    *all.mutable_since() = request.since();
    *all.mutable_until() = request.until();
    const sums::Interval ids = {traffic::MicrosOf(request.since()) - 1, traffic::MicrosOf(request.until())};
    ReplyWithGoneRows(worker_, services_.usage(), {ids, request.node_id(), archived}, std::move(all), reply);
  };
  const auto add_former = [request](traffic::FormerLog& log, Response& all) -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(Response part, traffic::CountFindings(log, request));
    traffic::MergeFindings(std::move(part), &all);
    return absl::OkStatus();
  };
  Everywhere<v1::ListFindingsRequest, Response>(
      {deps_, worker_}, peers::kListFindings, request,
      [this](const auto& own, auto done) { Own(own, std::move(done)); }, traffic::MergeFindings,
      [this, node_id = request.node_id(), reply, add_former, arrange](absl::StatusOr<Response> present) {
        AddFormerRows(deps_, {node_id}, std::move(present), reply, add_former, arrange);
      });
}

}  // namespace aurora::admin
