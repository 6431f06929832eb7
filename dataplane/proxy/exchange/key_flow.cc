// Self-service: /v1/key, /v1/key/usage and the page that shows them.
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "dataplane/proxy/exchange/coordinator.h"
#include "dataplane/proxy/exchange/self_service/key_info.h"
#include "dataplane/proxy/exchange/self_service/key_page.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

constexpr std::string_view kNotStored = "Cache-Control: no-store\r\n";

}  // namespace

void Exchange::Coordinator::ServeKeyRoute(const http::Head& head, Outbox& out) {
  record().metered = false;  // looking at the usage does not add to it
  if (request_.route().handling == routes::Handling::kKeyPage) {
    Respond(200, KeyPage(), KeyPageHeaders(), out, "text/html; charset=utf-8");
    return;
  }
  const std::string_view query = http::QueryOf(head.target);
  if (const Rejected rejected =
          admission_.awaits_person() ? admission_.NamePerson(ParameterOf(query, "user"), record()) : std::nullopt) {
    Reject(*rejected, out);
  } else if (request_.route().handling == routes::Handling::kKey) {
    ReportKey(out);
  } else if (const Rejected invalid = ReadKeyUsage(query, out)) {
    Reject(*invalid, out);
  }
}

void Exchange::Coordinator::ReportKey(Outbox& out) {
  admission::Reservation& reservation = settlement_.reservation();
  const Rejected rejected = admission_.ReadLimits(reservation, record());
  if (!rejected && reservation.held() && reservation.awaits_hub()) {
    AwaitReport(reservation.AwaitHub(), out);
    return;
  }
  const std::string body = rejected ? ""
                                    : DescribeKey(context_, admission_, admission_.PersonOf(record()).path,
                                                  reservation.held() ? &reservation.hold() : nullptr);
  if (reservation.held()) {
    reservation.Cancel();
  }
  if (rejected) {
    Reject(*rejected, out);
  } else {
    Respond(200, context_.arena->Copy(body), kNotStored, out);
  }
}

Rejected Exchange::Coordinator::ReadKeyUsage(std::string_view query, Outbox& out) {
  if (admission_.lacks_claim()) {
    return admission::Forbidden("person_required",
                                "This token names no person, and the usage of its API key includes other people's.");
  }
  model::KeyUsageQuery asked{admission_.key().id, std::string(admission_.PersonOf(record()).path)};
  if (Rejected rejected = ChooseDays(context_, query, asked)) {
    return rejected;
  }
  const auto body = std::make_shared<std::string>();
  const auto start = [source = context_.key_usage, asked = std::move(asked), body](std::function<void(int)> done) {
    if (source == nullptr) {
      done(503);
      return;
    }
    source->ReadKeyUsage(asked, [body, done = std::move(done)](int status, std::string_view text) {
      *body = text;
      done(status);
    });
  };
  AwaitReport({.start = start}, out);
  offload_->report = body;
  return std::nullopt;
}

void Exchange::Coordinator::AwaitReport(steps::Question question, Outbox& out) {
  offload_ = std::make_unique<Offload>(Offload{std::move(question)});
  Await(Phase::kReport, offload_->question.timeout);
  out.ask = &offload_->question;
}

void Exchange::Coordinator::OnReported(int status, Outbox& out) {
  const std::unique_ptr<Offload> done = std::move(offload_);
  if (done->report == nullptr) {
    ReportKey(out);
  } else if (status == 200) {
    Respond(200, context_.arena->Copy(*done->report), kNotStored, out);
  } else if (status == 429) {
    Reject({{429, "rate_limit_exceeded", "Too many usage queries are running. Try again.", ""},
            model::Outcome::kRateLimited,
            admission::kRetrySoon},
           out);
  } else {
    Reject({{503, "usage_unavailable", "This node cannot read the usage now. Try again.", ""},
            model::Outcome::kServerError,
            admission::kRetrySoon},
           out);
  }
}

}  // namespace aurora::exchange
