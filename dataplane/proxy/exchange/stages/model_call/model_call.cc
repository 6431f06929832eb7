#include "dataplane/proxy/exchange/stages/model_call/model_call.h"

#include <string>
#include <utility>

#include "dataplane/http/payload/media.h"
#include "dataplane/http/payload/token_estimate.h"
#include "dataplane/proxy/exchange/attempts/quotas.h"
#include "dataplane/proxy/exchange/detour.h"
#include "dataplane/proxy/exchange/inputs.h"
#include "dataplane/proxy/exchange/request/agent.h"
#include "dataplane/routing/router/cloud_names.h"
#include "dataplane/routing/router/inputs.h"
#include "dataplane/translate/translator/request_media.h"
#include "shared/provider/inference_profile.h"

namespace aurora::exchange {
namespace {

// Returns admission::RequestFacts::document_at of a request for OCR.
[[gnu::cold]] std::optional<std::string_view> HolderOfDocument(const Context& context, const ClientRequest& request) {
  if (ObjectIdInBody(request).empty()) {
    return std::nullopt;
  }
  const objects::ObjectPtr file = NamedObject(*context.snapshot, request);
  return file == nullptr ? std::string_view() : context.arena->Copy(file->provider);
}

// `likely` are the media that a search has found. The body is parsed only if they would remove a target.
[[gnu::cold]] bool SkipUnableTargets(const ClientSide& client, uint8_t likely, routing::Route& targets) {
  const ClientRequest& request = client.request;
  const routes::Action action = request.route().action;
  if (action != routes::Action::kGenerate && action != routes::Action::kCountTokens) {
    return false;
  }
  routing::Route trial = targets;
  return routing::DropUnableTargets(client.catalog(), request.model(), likely, trial) &&
         routing::DropUnableTargets(client.catalog(), request.model(), dialect::MediaOfConversation(request.body()),
                                    targets);
}

}  // namespace

Next ModelCall::Route(Outbox& out) {
  context_.health->RequestStarted(context_.now);
  const Rejected rejected = ScanAndAdmit();
  if (routing_.may_detour && Detour(client_, routing_).AfterRouting(rejected, out)) [[unlikely]] {
    return Next::kLeaving;
  }
  return Next::Unless(rejected, Next::kRouted);
}

Rejected ModelCall::ScanAndAdmit() {
  ClientRequest& request = client_.request;
  const routes::RouteInfo& route = request.route();

  // The person comes first, because even a malformed request counts for them, and the health of a target may differ
  // by caller.
  const Rejected malformed = request.Scan(client_.record());
  if (client_.admission.awaits_person()) [[unlikely]] {
    if (Rejected rejected = client_.NamePersonOfBody()) {
      return rejected;
    }
  }
  if (malformed) {
    return malformed;
  }
  if (route.metering == routes::Metering::kOpaque) [[unlikely]] {
    const std::string_view path = context_.arena->Join({route.path, route.suffix});
    request.KeepOperation(operations::Find(model::ProviderType::kOpenAi, http::Method::kPost, path));
  }

  // A new object goes to the account that has the uploaded files, and whose objects are listed.
  routing::Route& targets =
      attempts_.Plan(client_.catalog(), /*by_account=*/route.objects == routes::Objects::kCreates);
  admission::Verdict verdict = AskForTargets(targets);
  const bool has_no_target = verdict.rejected && verdict.last_check == admission::Check::kTargets;
  if (has_no_target && AgentOf(route, request.body()).empty() && ResolveBedrockName()) [[unlikely]] {
    verdict = AskForTargets(targets);
  }

  routing_.expanded = std::move(verdict.expanded);
  if (verdict.model.data() != request.model().data()) [[unlikely]] {
    request.RenameModel(verdict.model);
  }
  // A plan needs to know which of the other targets could have served the request.
  if (verdict.had_choice) {
    client_.record().media = llm::MediaIn(request.json().abridged) & 3U;
  }
  if (verdict.rejected) {
    return verdict.rejected;
  }

  // Admission has already removed the later targets of a request that may not fall back.
  if (targets.alias != nullptr && targets.count > 1) {
    const auto media = static_cast<uint8_t>(client_.record().media | llm::RecordingsIn(request.json().abridged));
    routing_.skips_for_media = media != 0 && SkipUnableTargets(client_, media, targets);
  }
  if (targets.by_latency) [[unlikely]] {
    Quotas(client_, routing_).Place();
  }
  return std::nullopt;
}

// Admit resolves the name or alias to the targets that the key may use, and removes those without a price if a budget
// needs one. It also checks any other model that the body names. It does not look at what has been spent.
admission::Verdict ModelCall::AskForTargets(routing::Route& targets) {
  const ClientRequest& request = client_.request;
  admission::RequestFacts facts = FactsOf(client_);
  facts.by_model = &request.route();
  facts.dialect = request.dialect();
  facts.stream = request.stream();
  facts.names_agent = !AgentOf(request.route(), request.body()).empty();
  facts.conversation = request.conversation();
  if (client_.catalog().has_size_rules) [[unlikely]] {
    facts.input_tokens = static_cast<int64_t>(request.PromptBytes() / llm::kQuartersPerToken);
  }
  if (request.route().endpoint == model::Endpoint::kOcr) [[unlikely]] {
    facts.document_at = HolderOfDocument(context_, request);
  }
  return admission::Admit(client_.admission, facts, targets, client_.record());
}

Next ModelCall::Reroute() {
  ClientRequest& request = client_.request;
  const std::string_view routed_model = context_.arena->Copy(request.model());
  if (Rejected malformed = request.Scan(client_.record())) {
    return *malformed;
  }
  (void)ResolveBedrockName();  // The body still has the client's name.

  // Nothing that was decided for the former targets holds for those of another model.
  if (!http::EqualsIgnoreCase(request.model(), routed_model)) {
    routing_.restart.ForgetWorkflows(*context_.buffers);
    routing_.queued.reset();
    return Next::Unless(ScanAndAdmit(), Next::kAdmitted);
  }

  if (request.model() != routed_model) {
    request.RenameModel(routed_model);
  }
  admission::RequestFacts facts = FactsOf(client_);
  facts.unpriced = admission::Unpriced::kReject;
  const admission::Verdict verdict =
      admission::Admit(client_.admission, facts, attempts_.mutable_route(), client_.record());
  return Next::Unless(verdict.rejected, Next::kAdmitted);
}

// The clients for Bedrock's Mantle endpoint call the plain routes, but with Bedrock's names of models. Returns true if
// the request has got the name that this gateway has for its model.
[[gnu::cold]] bool ModelCall::ResolveBedrockName() {
  const std::string_view asked = client_.request.model();
  if (!routing::IsBedrockName(asked)) {
    return false;
  }
  const std::string name =
      routing::NameForCloudClient(client_.catalog(), client_.admission.key(), model::ProviderType::kBedrock, asked);
  if (name == asked || name.size() > ClientRequest::kModelNameMax) {
    return false;
  }

  // An area says where the request may run. Only Messages gives it up, as in the mode for Bedrock.
  const bool loses_area = provider::WithoutArea(asked) != asked && !name.ends_with(asked);
  if (loses_area && client_.request.route().dialect != model::Dialect::kMessages) {
    return false;
  }
  client_.request.RenameModel(name);
  return true;
}

}  // namespace aurora::exchange
