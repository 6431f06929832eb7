#include "dataplane/proxy/exchange/stages/self_service/self_service.h"

#include <string>
#include <utility>

#include "dataplane/limits/admission/agent_budget.h"
#include "dataplane/proxy/self_service/key_info.h"
#include "dataplane/proxy/self_service/key_page.h"
#include "dataplane/proxy/self_service/key_usage.h"
#include "dataplane/proxy/self_service/model_list.h"
#include "dataplane/routing/auth/authenticate.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kJsonType = "application/json";
constexpr std::string_view kNotStored = "Cache-Control: no-store\r\n";
constexpr std::string_view kQueryOfKeyPage = "for=key-page";
constexpr std::string_view kReportTopic = "report";

}  // namespace

Next SelfService::Respond(std::string_view type, std::string_view body, std::string_view headers, Outbox& out) {
  if (!client_.request.skippable()) {
    client_.response.CloseConnection();
  }
  client_.response.Send(200, type, OwnMessage::Of(body), headers, out);
  return EndReason::kComplete;
}

Next SelfService::Serve(const Next::ClientHead& request, Outbox& out) {
  const http::Head& head = *request.head;
  const routes::Handling handling = client_.request.route().handling;
  if (handling == routes::Handling::kModels) {
    if (http::QueryOf(head.target) == kQueryOfKeyPage) {
      client_.record().metered = false;  // A visit to that page is no request.
    }
    return ListModels(request.match->path, out);
  }

  client_.record().metered = false;  // Looking at the usage does not add to it.
  if (handling == routes::Handling::kKeyPage) {
    return Respond("text/html; charset=utf-8", KeyPage(), KeyPageHeaders(), out);
  }
  if (!context_.options.agent_endpoints &&
      (handling == routes::Handling::kAgentBudget || handling == routes::Handling::kDiscard)) {
    return admission::ClientError(404, "not_found", "This path is served only with server.sign_in.");
  }
  if (handling == routes::Handling::kDiscard) {  // OTLP's empty message, in the encoding of the request
    const bool json = head.Value(http::HeaderId::kContentType).starts_with(kJsonType);
    return Respond(json ? kJsonType : "application/x-protobuf", json ? "{}" : "", "", out);
  }

  // These requests have no body, so the query names the person.
  const std::string_view query = http::QueryOf(head.target);
  if (Rejected rejected = client_.admission.awaits_person()
                              ? client_.admission.NamePerson(ParameterOf(query, "user"), client_.record())
                              : std::nullopt) {
    return *rejected;
  }
  if (handling == routes::Handling::kLiteLlm) {
    return ServeLiteLlm(head, out);
  }
  return handling == routes::Handling::kKeyUsage ? ReportUsage(query, out) : ReportKey(nullptr, out);
}

listing::Lister SelfService::Lister() const {
  return {client_.catalog(), client_.admission.key(), *context_.health, context_.now, context_.unix_us / 1'000'000};
}

Next SelfService::ServeLiteLlm(const http::Head& head, Outbox& out) {
  const std::string_view route = client_.request.route().path;
  const std::string_view query = http::QueryOf(head.target);
  if (const std::optional<std::string> models = DescribeModelsForLiteLlm(Lister(), route, query, *context_.arena)) {
    return Respond(kJsonType, context_.arena->Copy(*models), "", out);
  }
  const auto caller = std::make_shared<LiteLlmCaller>(
      context_, client_.admission, client_.admission.PersonOf(client_.record()).path, policy::ExtractCredential(head));
  const Rejected rejected = caller->CheckQuery(client_.admission, route, query);
  return rejected ? Next(*rejected) : ReportKey(caller, out);
}

Next SelfService::ReportToLiteLlm(const std::shared_ptr<LiteLlmCaller>& caller, Outbox& out) {
  const auto usage = std::make_shared<std::string>();
  // If the usage cannot be read, the spend is null and the rest is still of use.
  auto respond = [stage = *this, caller, usage](int /*status*/, std::string_view /*reply*/, Outbox& later) mutable {
    caller->ReadUsage(*usage);
    const std::string body =
        caller->Describe(stage.client_.admission.key(), stage.client_.request.route().path, *stage.context_.arena);
    return stage.Respond(kJsonType, stage.context_.arena->Copy(body), kNotStored, later);
  };
  model::KeyUsageQuery asked;
  if (!caller->NeedsUsage(client_.request.route().path) ||
      MakeUsageQuery(context_, client_.admission, client_.admission.PersonOf(client_.record()).path,
                     LiteLlmCaller::UsageQuery(context_), asked)) {
    return respond(0, "", out);
  }
  return waiting_.Ask(kReportTopic, client_, ReadUsage(context_.key_usage, std::move(asked), usage), respond, out);
}

Next SelfService::ListModels(std::string_view path, Outbox& out) {
  client_.response.set_dialect(client_.request.dialect());
  std::string body;
  const Rejected rejected = DescribeModels(Lister(), client_.request.dialect(), path, *context_.arena, body);
  return rejected ? Next(*rejected) : Respond(kJsonType, context_.arena->Copy(body), "", out);
}

Next SelfService::ReportKey(const std::shared_ptr<LiteLlmCaller>& litellm, Outbox& out) {
  admission::Reservation& reservation = client_.settlement.reservation();
  const Rejected rejected = client_.admission.ReadLimits(reservation, client_.record());
  if (!rejected && reservation.held() && reservation.awaits_hub()) {
    const auto again = [stage = *this, litellm](int /*status*/, std::string_view /*reply*/, Outbox& later) mutable {
      return stage.ReportKey(litellm, later);
    };
    return waiting_.Ask(kReportTopic, client_, reservation.AwaitHub(), again, out);
  }

  const charges::Hold* const limits = reservation.held() && !rejected ? &reservation.hold() : nullptr;
  std::string body;
  if (client_.request.route().handling == routes::Handling::kKey) {
    body = DescribeKey(context_, client_.admission, client_.admission.PersonOf(client_.record()).path, limits);
  } else if (litellm == nullptr) {
    body = charges::AgentBudgetJson(context_.charges, limits, context_.unix_us / 1'000'000);
  } else if (limits != nullptr) {
    litellm->ReadLimits(context_, *limits);
  }
  if (reservation.held()) {
    reservation.Cancel();
  }

  if (rejected) {
    return *rejected;
  }
  return litellm == nullptr ? Respond(kJsonType, context_.arena->Copy(body), kNotStored, out)
                            : ReportToLiteLlm(litellm, out);
}

Next SelfService::ReportUsage(std::string_view query, Outbox& out) {
  model::KeyUsageQuery asked;
  const std::string person(client_.admission.PersonOf(client_.record()).path);
  if (Rejected rejected = MakeUsageQuery(context_, client_.admission, person, query, asked)) {
    return *rejected;
  }
  const auto body = std::make_shared<std::string>();
  const auto then = [stage = *this, body](int status, std::string_view /*reply*/, Outbox& later) mutable {
    return status == 200 ? stage.Respond(kJsonType, stage.context_.arena->Copy(*body), kNotStored, later)
                         : Next(UsageError(status));
  };
  return waiting_.Ask(kReportTopic, client_, ReadUsage(context_.key_usage, std::move(asked), body), then, out);
}

}  // namespace aurora::exchange
