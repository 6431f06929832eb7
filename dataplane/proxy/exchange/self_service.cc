// What this node responds to itself: the list of models, /v1/key, /v1/key/usage, the page that shows them, and the
// optional endpoints of Claude Code.
#include <functional>
#include <string>
#include <utility>

#include "dataplane/limits/admission/agent_budget.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/self_service/key_info.h"
#include "dataplane/proxy/self_service/key_page.h"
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
  constexpr std::string_view kModels = "/models";
  const model::Dialect dialect = s_.request.dialect();
  s_.client.set_dialect(dialect);
  const listing::Lister lister{s_.admission.catalog(), s_.admission.key(), *s_.context.health, s_.context.now,
                               s_.context.unix_us / 1'000'000};
  const std::string_view segment = path.substr(path.find(kModels) + kModels.size());  // "", or "/" and a name
  // Clients encode the name as one path segment: "openai%2Fgpt-4o". A name that cannot be decoded matches no model.
  std::string name;
  if (segment.size() > 1 && !http::PercentDecode(segment.substr(1), name)) {
    name = segment.substr(1);
  }
  const std::string body =
      name.empty() ? listing::ListModels(lister, dialect) : listing::FindModel(lister, dialect, name);
  if (body.empty()) {
    const std::string_view message =
        s_.context.arena->Join({"There is no model '", name.substr(0, 128), "' for this key."});
    return admission::ClientError(404, "model_not_found", message, "model");
  }
  return Respond(kJsonType, s_.context.arena->Copy(body), "", out);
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
  if (s_.admission.lacks_claim()) {
    return admission::Forbidden("person_required",
                                "This token names no person, and the usage of its API key includes other people's.");
  }
  model::KeyUsageQuery asked{s_.admission.key().id, std::string(s_.admission.PersonOf(s_.record()).path)};
  if (Rejected rejected = ChooseDays(s_.context, query, asked)) {
    return rejected;
  }
  const auto body = std::make_shared<std::string>();
  const auto start = [source = s_.context.key_usage, asked = std::move(asked), body](std::function<void(int)> done) {
    if (source == nullptr) {
      done(503);
      return;
    }
    source->ReadKeyUsage(asked, [body, done = std::move(done)](int status, std::string_view text) {
      *body = text;
      done(status);
    });
  };
  const auto then = [&s = s_, body](int status, std::string_view /*reply*/, Outbox& later) -> Ended {
    if (status == 200) {
      return SelfService(s).Respond(kJsonType, s.context.arena->Copy(*body), kNotStored, later);
    }
    if (status == 429) {
      return Rejection{{429, "rate_limit_exceeded", "Too many usage queries are running. Try again.", ""},
                       model::Outcome::kRateLimited,
                       admission::kRetrySoon};
    }
    return Unavailable("usage_unavailable", "This node cannot read the usage now. Try again.");
  };
  return s_.Await(Phase::kReport, {.start = start}, then, out);
}

}  // namespace aurora::exchange
