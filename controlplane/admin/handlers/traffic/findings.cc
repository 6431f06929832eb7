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
  const auto arrange = [this, request, reply](absl::StatusOr<Response> all) {
    const absl::Status status = all.ok() ? Arrange(QueryOf(request, "-requests"), &*all) : all.status();
    if (!status.ok()) {
      reply(status);
      return;
    }
    *all->mutable_since() = request.since();
    *all->mutable_until() = request.until();
    const sums::Interval ids = {traffic::MicrosOf(request.since()) - 1, traffic::MicrosOf(request.until())};
    ReplyWithGoneRows(worker_, services_.usage(), ids, request.node_id(), *std::move(all), reply);
  };
  Everywhere<v1::ListFindingsRequest, Response>(
      {deps_, worker_}, peers::kListFindings, request,
      [this](const auto& own, auto done) { Own(own, std::move(done)); }, traffic::MergeFindings, arrange);
}

}  // namespace aurora::admin
