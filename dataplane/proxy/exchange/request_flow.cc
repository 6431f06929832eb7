// From the request's headers to the point where it may be sent.
#include <algorithm>

#include "dataplane/http/headers/cors.h"
#include "dataplane/http/headers/request_id.h"
#include "dataplane/proxy/exchange/coordinator.h"
#include "dataplane/proxy/exchange/request/model_list.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/auth/authenticate.h"
#include "shared/http/url.h"

namespace aurora::exchange {

void Exchange::Coordinator::OnRequestHead(const http::Head& head, Outbox& out) {
  if (phase_ != Phase::kIdle) {
    return;
  }
  phase_ = Phase::kReadBody;
  const heads::Match match = heads::FindEndpoint(http::PathOf(head.target), *context_.arena);
  settlement_.Begin();
  record().term = context_.term;
  request_.Open(head, match.endpoint);
  client_.Open(head);
  heads::ChooseRequestId(head, context_.rng, record().request_id);
  if (context_.options.cors != nullptr && AnswerPreflight(head, out)) {
    return;
  }
  if (context_.recorder != nullptr) [[unlikely]] {
    tracer_.Begin(*context_.recorder, head, context_.rng);
  }
  if (const Rejected rejected = AdmitEarly(head, match)) {
    Reject(*rejected, out);
  } else if (request_.route().handling == routes::Handling::kModels) {
    AnswerModels(match.path, out);
  } else if (const Rejected malformed = request_.Accept(head, match, tracer_.sends_own_context())) {
    Reject(*malformed, out);
  } else {
    deadline_ = request_.BodyDeadline();
    if (request_.TakeContinue()) {
      out.client.Add(http::kContinue);
    }
  }
}

// False: the request is no CORS preflight.
bool Exchange::Coordinator::AnswerPreflight(const http::Head& head, Outbox& out) {
  const std::string_view headers = context_.options.cors->LinesFor(head);
  client_.set_common_headers(headers);
  if (!heads::Cors::IsPreflight(head)) {
    return false;
  }
  Respond(204, "", heads::Cors::PreflightLines(head, headers, *context_.arena), out);
  return true;
}

void Exchange::Coordinator::AnswerModels(std::string_view path, Outbox& out) {
  client_.set_dialect(request_.dialect());
  std::string_view body;
  if (const Rejected rejected = ListModels(context_, admission_, path, request_.dialect(), body)) {
    Reject(*rejected, out);
  } else {
    Respond(200, body, "", out);
  }
}

Rejected Exchange::Coordinator::AdmitEarly(const http::Head& head, const heads::Match& match) {
  const routes::RouteInfo* const route = match.endpoint;
  client_.set_dialect(route == nullptr ? heads::DialectOfPath(http::PathOf(head.target)) : route->dialect);
  record().endpoint = route == nullptr ? model::Endpoint::kOther : route->endpoint;
  if (Rejected rejected = CheckRoute(head, match, *context_.arena)) {
    return rejected;
  }
  admission::Caller caller;
  Rejected rejected =
      admission_.Authenticate(policy::ExtractCredential(head), context_.tools->sha256, context_.tools->jwt, caller);
  settlement_.Attribute(caller, !rejected);
  if (rejected) {
    return rejected;
  }
  if (request_.route().handling == routes::Handling::kUnsupported) {
    return admission::ClientError(400, "unsupported_operation",
                                  context_.arena->Join({match.path.substr(0, 128), " is not served by this version."}));
  }
  if (request_.route().handling == routes::Handling::kAccount ||
      request_.route().model_in == routes::ModelIn::kBodyOrDefault) {
    if (const http::Header* named = head.Find("x-aurora-provider"); named != nullptr) {
      return admission_.PinProvider(named->value);
    }
  }
  return std::nullopt;
}

void Exchange::Coordinator::OnRequestBody(std::string_view bytes, Outbox& out) {
  if (phase_ == Phase::kSwallow && !request_.Skip(bytes.size())) {
    Hangup(out);
  }
  if (phase_ != Phase::kReadBody) {
    return;
  }
  record().request_bytes += bytes.size();
  deadline_ = request_.BodyDeadline();
  if (const Rejected rejected = request_.Append(bytes)) {
    client_.CloseConnection();
    Reject(*rejected, out);
  }
}

void Exchange::Coordinator::OnRequestEnd(Outbox& out) {
  request_.End();
  if (phase_ == Phase::kSwallow) {
    Responded(record().outcome, out);
  }
  if (phase_ != Phase::kReadBody) {
    return;
  }
  if (request_.compressed()) {
    if (const Rejected rejected = request_.Decompress()) {
      Reject(*rejected, out);
      return;
    }
  }
  context_.health->RequestStarted(context_.now);
  if (const Rejected rejected = request_.by_model() ? RouteByModel() : RouteByPath()) {
    Reject(*rejected, out);
  } else if (context_.steps == nullptr) [[likely]] {
    Proceed(out);
  } else {
    const steps::Request input = FilterInput();
    admission_.ApplyWorkflow(input, filters_.policy(), record());
    OnRequestFiltered(filters_.BeginRequest(input), out);
  }
}

Rejected Exchange::Coordinator::RouteByModel() {
  if (Rejected rejected = request_.Scan(record())) {
    return rejected;
  }
  admission::ModelCall call{.model = request_.model(),
                            .route = &request_.route(),
                            .conversation = request_.conversation(),
                            .dialect = request_.dialect(),
                            .stream = request_.stream()};
  Rejected rejected = admission_.RouteByModel(call, attempts_.Plan(admission_.catalog(), false), record());
  if (call.model.data() != request_.model().data()) [[unlikely]] {
    request_.RenameModel(call.model);
  }
  return rejected;
}

// "/p/{provider}/rest", and the routes of stored objects.
Rejected Exchange::Coordinator::RouteByPath() {
  std::string_view path = http::PathOf(request_.target());
  if (!http::IsSafePath(path)) {
    return admission::ClientError(400, "invalid_path", "The path must not hold dot segments or encoded slashes.");
  }
  const bool by_account = request_.route().handling == routes::Handling::kAccount;
  routing::Route& route = attempts_.Plan(admission_.catalog(), by_account);
  Rejected rejected;
  if (by_account) {
    rejected = admission_.RouteToAccounts(request_.dialect(), request_.HasObjectId(), route, record());
  } else {
    const size_t name_end = std::min(path.find('/', 3), path.size());
    rejected = admission_.RouteToProvider(path.substr(3, name_end - 3), route, record());
    path.remove_prefix(name_end);
  }
  return rejected ? rejected : admission_.CheckModels(route, request_.FindModels(path, record()));
}

steps::Request Exchange::Coordinator::FilterInput() const {
  const model::Provider& provider = admission_.catalog().providers[attempts_.target().provider];
  return {.body = request_.body(),
          .model = request_.model(),
          .route = &request_.route(),
          .dialect = request_.route().dialect,
          .key = &admission_.key(),
          .provider = provider.name,
          .model_there = attempts_.model() == nullptr ? request_.model() : attempts_.model()->id,
          .dialect_there = provider.dialect};
}

void Exchange::Coordinator::OnRequestFiltered(Filtered filtered, Outbox& out) {
  for (; filtered.kind == Filtered::kReplace; filtered = filters_.ContinueRequest(FilterInput())) {
    request_.ReplaceBody(filtered.text);
    // The new body may name another model.
    if (const Rejected rejected = request_.by_model() ? RouteByModel() : std::nullopt) {
      Reject(*rejected, out);
      return;
    }
  }
  if (filtered.kind == Filtered::kBlock) {
    Reject(filters_.rejection(), out);
  } else if (filtered.kind == Filtered::kAsk) {
    Await(Phase::kAsk, filtered.question->timeout);
    out.ask = filtered.question;
  } else {
    if (!filters_.features().fallback && request_.by_model()) {
      attempts_.DisableFallback();
    }
    Proceed(out);
  }
}

// The filters have let the request pass.
void Exchange::Coordinator::Proceed(Outbox& out) {
  if (context_.cache != nullptr && filters_.features().cache && request_.by_model()) [[unlikely]] {
    const model::Catalog& catalog = admission_.catalog();
    const cache::Question question{.route = &request_.route(),
                                   .path = request_.route().path,
                                   .target = request_.target(),
                                   .lines = request_.headers(),
                                   .body = request_.body(),
                                   .model_there = routing::UpstreamName(catalog, attempts_.target(), request_.model()),
                                   .provider = &catalog.providers[attempts_.target().provider],
                                   .key = &admission_.key(),
                                   .guards_number = catalog.guards_number,
                                   .rules = filters_.features().rules};
    if (const Rejected rejected = cache_.Find(context_, question, client_, record())) {
      Reject(*rejected, out);
      return;
    }
  }
  StartAttempt(out);
}

// False: the request has been rejected, or waits for other nodes.
bool Exchange::Coordinator::Reserve(Outbox& out) {
  admission::Reservation& reservation = settlement_.reservation();
  const Rejected rejected = admission_.Reserve({.target = attempts_.target(),
                                                .model = request_.model(),
                                                .prompt_bytes = request_.body().size(),
                                                .has_tokens = request_.route().reserves_estimate() && !cache_.hit(),
                                                .budgets = filters_.features().budget},
                                               reservation, record());
  if (!reservation.held()) {
    return true;
  }
  if (!rejected && !reservation.granted()) {
    Await(Phase::kBackoff, admission::Admission::kReserveAgain);
    return false;
  }
  client_.set_common_headers(reservation.AppendHeaders(
      client_.common_headers(), client_.dialect() == model::Dialect::kAnthropic, context_.unix_us / 1'000'000));
  if (rejected) {
    Reject(*rejected, out);
  }
  return !rejected;
}

}  // namespace aurora::exchange
