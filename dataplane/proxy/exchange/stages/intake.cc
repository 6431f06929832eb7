#include "dataplane/proxy/exchange/stages/intake.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "dataplane/http/headers/client_program.h"
#include "dataplane/http/headers/forwarded.h"
#include "dataplane/http/headers/request_id.h"
#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/admission/litellm_routes.h"
#include "dataplane/proxy/admission/malformed.h"
#include "dataplane/proxy/admission/tags.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/state/memory.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/proxy/exchange/uploads.h"
#include "dataplane/routing/auth/authenticate.h"
#include "dataplane/routing/auth/client_credential.h"
#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// Up to these sizes the work takes a few milliseconds at worst, and much less than a change of threads as a rule.
constexpr uint64_t kDecompressInputMax = uint64_t{64} << 10;
constexpr uint64_t kDecompressOutputMax = uint64_t{256} << 10;
constexpr uint64_t kScanBytesMax = uint64_t{1} << 20;

// LiteLLM's /model/new lies among Bedrock's paths, but its callers read OpenAI's errors.
model::Dialect DialectOfUnknownPath(std::string_view path) {
  return admission::EquivalentOfLiteLlmRoute(path).empty() ? heads::DialectOfPath(path) : model::Dialect::kOpenAi;
}

bool TakeClientCredential(ClientSide& client, const http::Head& head) {
  const std::string_view credential =
      policy::ClientCredentialOf(head, *client.admission.snapshot(), client.context().options.own_credentials.get());
  if (credential.empty()) {
    return false;
  }
  client.request.KeepCredential(credential, heads::AccountLines(head));
  client.admission.AllowClientCredential();
  return true;
}

}  // namespace

Next Intake::OnHead(const http::Head& head, const heads::Match& match, Outbox& out) {
  waiting_.Enter(Phase::kReadBody);
  client_.settlement.Begin();
  client_.record().term = context_.term;
  client_.request.Open(head, match.endpoint);
  client_.response.Open(head);
  heads::ChooseRequestId(head, context_.rng, client_.record().request_id);

  // A browser sends no key with its preflight.
  if (context_.options.cors != nullptr && client_.response.AnswerPreflight(head, client_.request.skippable(), out)) {
    return EndReason::kComplete;
  }
  if (context_.recorder != nullptr) [[unlikely]] {
    client_.tracer.Begin(*context_.recorder, head, context_.rng);
  }

  if (Rejected rejected = Authenticate(head, match)) {
    return *rejected;
  }
  const bool is_worth_checking = client_.request.kind() != RequestKind::kSelfService && client_.request.IsCostly(head);
  if (Rejected rejected = is_worth_checking ? Precheck(match) : std::nullopt) {
    return *rejected;
  }
  return {Next::kHeadChecked, Next::ClientHead{&head, &match}};
}

Rejected Intake::Authenticate(const http::Head& head, const heads::Match& match) {
  // Even the first rejection must be in the client's protocol.
  const routes::RouteInfo* const route = match.endpoint;
  client_.response.set_dialect(route == nullptr ? DialectOfUnknownPath(http::PathOf(head.target)) : route->dialect);
  client_.record().endpoint = route == nullptr ? model::Endpoint::kOther : route->endpoint;
  if (route != nullptr && route->matching == routes::Matching::kBedrockClaude) [[unlikely]] {
    client_.response.UseBedrockForm();
  }
  if (Rejected rejected = admission::CheckRoute(head, match, *context_.arena)) {
    return rejected;
  }

  // The page of a key needs no key, and the parts of an upload are authorized by their URL.
  if (client_.request.route().handling == routes::Handling::kKeyPage) [[unlikely]] {
    return std::nullopt;
  }
  if (route == &routes::kGoogleUpload) [[unlikely]] {
    if (IsUploadPart(head)) {
      return AdmitPart(client_, head);
    }
    BeginUpload(client_, head);
  }

  admission::Caller caller;
  Rejected rejected = client_.admission.Authenticate(policy::ExtractCredential(head), context_.tools->sha256,
                                                     context_.tools->jwt, caller);
  client_.settlement.Attribute(caller, /*authenticated=*/!rejected);
  if (rejected) {
    return rejected;
  }
  if (Rejected unnamed = IdentifyCaller(caller, head)) {
    return unnamed;
  }

  if (client_.request.route().handling == routes::Handling::kUnsupported) {
    return admission::ClientError(400, "unsupported_operation",
                                  context_.arena->Join({match.path.substr(0, 128), " is not served by this version."}));
  }
  return PinNamedProvider(head);
}

// Finds the tags, the person and the session for which the request counts.
Rejected Intake::IdentifyCaller(const admission::Caller& caller, const http::Head& head) {
  client_.record().client_program = heads::ClientProgram(head.Value(http::HeaderId::kUserAgent));
  admission::AddClientTags(head.all(), client_.record().tags);
  if (caller.by_claim || caller.key->MayHavePerson()) [[unlikely]] {
    if (Rejected unnamed = client_.admission.IdentifyPerson(caller, head.all(), client_.record())) {
      return unnamed;
    }
    if (client_.admission.awaits_person()) {
      client_.request.ExpectUser();
    }
  }
  client_.admission.IdentifySession(head.all(), client_.record());
  return std::nullopt;
}

// A client may name its provider only where a model need not do so.
Rejected Intake::PinNamedProvider(const http::Head& head) {
  const routes::RouteInfo& route = client_.request.route();
  const bool has_own_credential = client_.catalog().has_client_credentials && TakeClientCredential(client_, head);
  const bool may_lack_model =
      route.handling == routes::Handling::kAccount || route.model_in == routes::ModelIn::kBodyOrDefault;
  const http::Header* const named = has_own_credential || may_lack_model ? head.Find("x-aurora-provider") : nullptr;
  return named == nullptr ? std::nullopt : client_.admission.PinProvider(named->value);
}

// Rejects what Admit or the limits would certainly reject after the body.
Rejected Intake::Precheck(const heads::Match& match) {
  const ClientRequest& request = client_.request;
  std::string_view path = match.path;
  if (request.route().handling == routes::Handling::kPassthrough && http::IsSafePath(path)) {
    const std::string_view provider = path.substr(3, path.find('/', 3) - 3);
    path.remove_prefix(3 + provider.size());
    routing::Route route;
    if (Rejected rejected = client_.admission.RouteToProvider(provider, route, client_.record())) {
      return rejected;
    }
  }
  if (!client_.admission.has_limits()) {
    return std::nullopt;
  }

  // A response from the cache costs nothing.
  const bool may_be_cached = context_.cache != nullptr && request.route().caching != routes::Caching::kNever;
  const routes::Metering metering = may_be_cached ? routes::Metering::kFree : request.MeteringOf(path);
  Rejected rejected = client_.admission.PrecheckEarly(metering, client_.settlement.reservation(), client_.record());
  client_.ShowLimits();
  return rejected;
}

Next Intake::BeginBody(const Next::ClientHead& request, Outbox& out) {
  const RequestHead::OwnHeaders own{.trace_context = client_.tracer.sends_own_context(),
                                    .person_header = client_.admission.key().person_header};
  if (Rejected malformed = client_.request.Accept(*request.head, *request.match, own)) {
    return *malformed;
  }
  return ContinueBody(out);
}

Next Intake::OnBody(std::string_view bytes, Outbox& out) {
  if (waiting_.in(Phase::kSwallow)) {
    return client_.request.Skip(bytes.size()) ? Next::kWait : Next(EndReason::kClientGone);
  }
  if (!waiting_.in(Phase::kReadBody) && !waiting_.in(Phase::kAwaitMemory)) {
    return Next::kWait;
  }

  client_.record().request_bytes += bytes.size();
  if (Rejected rejected = client_.request.Append(bytes)) {
    client_.response.CloseConnection();
    return *rejected;
  }
  if (waiting_.in(Phase::kAwaitMemory)) {
    return Next::kWait;
  }
  waiting_.set_deadline(client_.request.BodyDeadline());

  // A chunked body has not announced its size, so it asks for memory as it grows.
  if (client_.request.all().size() > memory::kUncountedBytes) {
    return Next::Unless(AwaitMemory(out), Next::kWait);
  }
  return Next::kWait;
}

Next Intake::OnEnd(Outbox& out) {
  if (waiting_.in(Phase::kSwallow)) {
    return EndReason::kComplete;
  }
  if (!waiting_.in(Phase::kReadBody)) {
    return Next::kWait;
  }
  const bool is_small_and_plain =
      !client_.request.compressed() && client_.request.all().size() <= memory::kUncountedBytes;
  return is_small_and_plain ? Next::kBodyReceived : ContinueBody(out);
}

// Afterwards the phase says whether the request waits.
Rejected Intake::AwaitMemory(Outbox& out) {
  const uint64_t bytes = client_.request.expected_bytes();
  const bool has_waited = waiting_.in(Phase::kAwaitMemory);
  if (!has_waited && !memory::NeedsLease(context_.bodies, client_.admission.owner(), bytes)) {
    return std::nullopt;
  }

  client_.lease.Open(context_.bodies, client_.admission.owner());
  const memory::Grant grant = client_.lease.Request(kRequestCopies * bytes, context_.now);
  if (grant == memory::Grant::kWait) {
    waiting_.Enter(Phase::kAwaitMemory);
    waiting_.set_deadline(client_.lease.RetryAt(context_.now));
    out.pause_client = !client_.request.ended();
    return std::nullopt;
  }
  if (grant != memory::Grant::kGranted) {
    return admission::NoMemoryToBegin(grant);
  }

  waiting_.Enter(Phase::kReadBody);
  out.resume_client = out.resume_client || has_waited;
  return std::nullopt;
}

Next Intake::ContinueBody(Outbox& out) {
  if (Rejected rejected = AwaitMemory(out); rejected || waiting_.in(Phase::kAwaitMemory)) {
    return Next::Unless(rejected, Next::kWait);
  }
  if (client_.request.ended()) {
    return client_.request.needs_decompression() ? Decompress(out) : Next::kBodyReceived;
  }

  client_.request.Reserve();
  waiting_.set_deadline(client_.request.BodyDeadline());
  if (client_.request.TakeContinue()) {
    ClientResponse::Continue(out);
  }
  return Next::kWait;
}

// It runs twice: the first time only measures the body, so that its memory can be requested before it is needed.
Next Intake::Decompress(Outbox& out) {
  ClientRequest& request = client_.request;
  const bool offloads = context_.options.offloads;
  const uint64_t body_max = context_.options.body_bytes_max;
  const uint64_t here_max = offloads ? std::min(body_max, kDecompressOutputMax) : body_max;

  // A small body may still be large once it is decompressed. Then the job below starts again.
  const bool looks_small = request.body().size() <= kDecompressInputMax && request.expected_bytes() <= here_max;
  if (!offloads || looks_small) {
    const std::shared_ptr<DecompressJob> job = request.BeginDecompression(here_max);
    job->Run();
    if (job->result() != http::Decompressed::kStopped || here_max == body_max) {
      return Next::Unless(request.EndDecompression(*job), Next::kBodyChanged);
    }
  }

  const std::shared_ptr<DecompressJob> job = request.BeginDecompression(body_max);
  const auto then = [&request, job](Outbox& /*later*/) {
    return Next::Unless(request.EndDecompression(*job), Next::kBodyChanged);
  };
  return waiting_.Offload(client_, job, then, out);
}

Next Intake::PrepareScan(Next::Point then, Outbox& out) {
  if (!context_.options.offloads || client_.request.form() || client_.request.body().size() <= kScanBytesMax) {
    return then;
  }

  const auto job = std::make_shared<ScanJob>(client_.request.body());
  const auto take = [&client = client_, job, then](Outbox& /*later*/) -> Next {
    client.context().tools->scanned = &job->scan();
    client.request.SetScanned(std::move(job->other_models), job->prompt_bytes);
    return then;
  };
  return waiting_.Offload(client_, job, take, out);
}

}  // namespace aurora::exchange
