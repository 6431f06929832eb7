// What this node responds to itself: the list of models, /v1/key, /v1/key/usage, the page that shows them, and the
// optional endpoints of Claude Code.
#include <string>
#include <utility>

#include "dataplane/limits/admission/agent_budget.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/self_service/key_info.h"
#include "dataplane/proxy/self_service/key_page.h"
#include "dataplane/proxy/self_service/key_usage.h"
#include "dataplane/proxy/self_service/model_list.h"
#include "dataplane/routing/router/models.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kJsonType = "application/json";
constexpr std::string_view kNotStored = "Cache-Control: no-store\r\n";

}  // namespace

Ended SelfService::Respond(std::string_view type, std::string_view body, std::string_view headers, Outbox& out) {
  if (!s_.request.skippable()) {
    s_.client.CloseConnection();
  }
  s_.client.Send(200, type, OwnMessage::Of(body), headers, out);
  return EndReason::kComplete;
}

Ended SelfService::Serve(const http::Head& head, std::string_view path, Outbox& out) {
  const routes::Handling handling = s_.request.route().handling;
  if (handling == routes::Handling::kModels) {
    return ListModels(path, out);
  }
  s_.record().metered = false;  // looking at the usage does not add to it
  if (handling == routes::Handling::kKeyPage) {
    return Respond("text/html; charset=utf-8", KeyPage(), KeyPageHeaders(), out);
  }
  if (!s_.context.options.agent_endpoints &&
      (handling == routes::Handling::kAgentBudget || handling == routes::Handling::kDiscard)) {
    return admission::ClientError(404, "not_found", "This path is served only with server.sign_in.");
  }
  if (handling == routes::Handling::kDiscard) {  // OTLP's empty message, in the encoding of the request
    const bool json = head.Value(http::HeaderId::kContentType).starts_with(kJsonType);
    return Respond(json ? kJsonType : "application/x-protobuf", json ? "{}" : "", "", out);
  }
  const std::string_view query = http::QueryOf(head.target);
  if (Rejected rejected = s_.admission.awaits_person()
                              ? s_.admission.NamePerson(ParameterOf(query, "user"), s_.record())
                              : std::nullopt) {
    return rejected;
  }
  return handling == routes::Handling::kKeyUsage ? ReportUsage(query, out) : ReportKey(out);
}

Ended SelfService::ListModels(std::string_view path, Outbox& out) {
  s_.client.set_dialect(s_.request.dialect());
  const listing::Lister lister{s_.admission.catalog(), s_.admission.key(), *s_.context.health, s_.context.now,
                               s_.context.unix_us / 1'000'000};
  std::string body;
  const Rejected rejected = DescribeModels(lister, s_.request.dialect(), path, *s_.context.arena, body);
  return rejected ? rejected : Respond(kJsonType, s_.context.arena->Copy(body), "", out);
}

Ended SelfService::ReportKey(Outbox& out) {
  admission::Reservation& reservation = s_.settlement.reservation();
  const Rejected rejected = s_.admission.ReadLimits(reservation, s_.record());
  if (!rejected && reservation.held() && reservation.awaits_hub()) {
    const auto again = [&s = s_](int, std::string_view, Outbox& later) { return SelfService(s).ReportKey(later); };
    return s_.Await(Phase::kReport, reservation.AwaitHub(), again, out);
  }
  const charges::Hold* const limits = reservation.held() && !rejected ? &reservation.hold() : nullptr;
  const std::string body = s_.request.route().handling == routes::Handling::kKey
                               ? DescribeKey(s_.context, s_.admission, s_.admission.PersonOf(s_.record()).path, limits)
                               : charges::AgentBudgetJson(s_.context.charges, limits, s_.context.unix_us / 1'000'000);
  if (reservation.held()) {
    reservation.Cancel();
  }
  return rejected ? rejected : Respond(kJsonType, s_.context.arena->Copy(body), kNotStored, out);
}

Ended SelfService::ReportUsage(std::string_view query, Outbox& out) {
  model::KeyUsageQuery asked;
  const std::string person(s_.admission.PersonOf(s_.record()).path);
  if (Rejected rejected = MakeUsageQuery(s_.context, s_.admission, person, query, asked)) {
    return rejected;
  }
  const auto body = std::make_shared<std::string>();
  const auto then = [&s = s_, body](int status, std::string_view /*reply*/, Outbox& later) {
    return status == 200 ? SelfService(s).Respond(kJsonType, s.context.arena->Copy(*body), kNotStored, later)
                         : Ended(UsageError(status));
  };
  return s_.Await(Phase::kReport, ReadUsage(s_.context.key_usage, std::move(asked), body), then, out);
}

}  // namespace aurora::exchange
