// From the request's headers to its targets.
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
  } else if (record().endpoint == model::Endpoint::kKey) [[unlikely]] {
    ServeKeyRoute(head, out);
  } else if (const Rejected over = request_.IsCostly(head) ? PrecheckHeaders(match) : std::nullopt) {
    Reject(*over, out);
  } else if (const Rejected malformed = request_.Accept(head, match, tracer_.sends_own_context())) {
    Reject(*malformed, out);
  } else if (request_.expected_bytes() > memory::kUncountedBytes) {
    ContinueBody(out);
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
  if (route->handling == routes::Handling::kKeyPage) [[unlikely]] {
    return std::nullopt;
  }
  admission::Caller caller;
  Rejected rejected =
      admission_.Authenticate(policy::ExtractCredential(head), context_.tools->sha256, context_.tools->jwt, caller);
  settlement_.Attribute(caller, !rejected);
  if (rejected) {
    return rejected;
  }
  if (caller.by_claim || caller.key->person_from_body || !caller.key->person_header.empty()) [[unlikely]] {
    if (Rejected unnamed = IdentifyPerson(head, caller)) {
      return unnamed;
    }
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

Rejected Exchange::Coordinator::IdentifyPerson(const http::Head& head, const admission::Caller& caller) {
  Rejected rejected = admission_.IdentifyPerson(caller, head.all(), record());
  request_.KeepPerson(caller.key->person_header, admission_.awaits_person());
  return rejected;
}

void Exchange::Coordinator::OnRequestBody(std::string_view bytes, Outbox& out) {
  if (phase_ == Phase::kSwallow && !request_.Skip(bytes.size())) {
    Hangup(out);
  }
  if (phase_ != Phase::kReadBody && phase_ != Phase::kAwaitMemory) {
    return;
  }
  record().request_bytes += bytes.size();
  if (const Rejected rejected = request_.Append(bytes)) {
    client_.CloseConnection();
    Reject(*rejected, out);
  } else if (phase_ == Phase::kReadBody) {
    deadline_ = request_.BodyDeadline();
    if (request_.all().size() > memory::kUncountedBytes) {
      AwaitMemory(out);  // a chunked body has not announced its size
    }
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
  if (request_.compressed() || request_.all().size() > memory::kUncountedBytes) {
    ContinueBody(out);
  } else {
    RouteAndFilter(out);
  }
}

void Exchange::Coordinator::RouteAndFilter(Outbox& out) {
  context_.health->RequestStarted(context_.now);
  if (const Rejected rejected = Route()) {
    Reject(*rejected, out);
  } else if (!CheckObjects(out)) {
    BeginFilters(out);
  }
}

void Exchange::Coordinator::BeginFilters(Outbox& out) {
  if (context_.steps != nullptr) {
    BeginWorkflow(out);
  } else if (objects_ != nullptr) [[unlikely]] {
    RunWorkflow(out);
  } else {
    Proceed(out);
  }
}

Rejected Exchange::Coordinator::Route() {
  const Rejected unrouted = request_.by_model() ? RouteByModel() : RouteByPath();
  if (admission_.awaits_person()) [[unlikely]] {
    if (Rejected rejected = admission_.NamePerson(request_.TakeUser(), record())) {
      return rejected;
    }
  }
  if (unrouted) {
    return unrouted;
  }
  if (admission_.needs_prices() && request_.metering() != routes::Metering::kFree) [[unlikely]] {
    if (Rejected rejected =
            admission_.CheckPrices(attempts_.mutable_route(), request_.json(), request_.model(), record())) {
      return rejected;
    }
  }
  return admission_.CheckOtherModels(attempts_.route(), request_.json(), request_.model());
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
  const std::string_view path = http::PathOf(request_.target());
  if (!http::IsSafePath(path)) {
    return admission::ClientError(400, "invalid_path", "The path must not contain dot segments or encoded slashes.");
  }
  const bool by_account = request_.route().handling == routes::Handling::kAccount;
  routing::Route& route = attempts_.Plan(admission_.catalog(), by_account);
  attempts_.SetClientPath();
  Rejected rejected;
  if (by_account) {
    rejected = admission_.RouteToAccounts(request_.dialect(), request_.HasObjectId(), route, record());
  } else {
    const size_t name_end = path.size() - request_.upstream_path().size();
    rejected = admission_.RouteToProvider(path.substr(3, name_end - 3), route, record());
  }
  return rejected ? rejected : CheckNamedModels();
}

Rejected Exchange::Coordinator::CheckNamedModels() {
  const admission::NamedModels models = request_.FindModels(record());
  const model::Provider& provider = admission_.catalog().providers[attempts_.route().candidates[0].provider];
  if (const std::string_view listed = admission_.ListedName(provider, request_.model()); listed != request_.model()) {
    record().model = listed;
    request_.RenameModel(listed);
  }
  return admission_.CheckModels(attempts_.route(), models);
}

}  // namespace aurora::exchange
