#include "dataplane/proxy/exchange/attempts/native_route.h"

#include <span>
#include <string>

#include "dataplane/http/headers/betas.h"
#include "dataplane/http/payload/json_members.h"
#include "dataplane/proxy/exchange/attempts/correcting.h"
#include "dataplane/proxy/exchange/attempts/target.h"
#include "dataplane/proxy/exchange/tools.h"
#include "dataplane/routing/health/ids.h"
#include "dataplane/translate/clouds/bedrock_request.h"
#include "dataplane/translate/clouds/fixed_settings.h"
#include "dataplane/translate/translator/target_defaults.h"

namespace aurora::exchange {
namespace {

bool AsksToStore(const ClientRequest& request) {
  return request.route().response_store == routes::ResponseStore::kUsed &&
         llm::FindMember(request.Hollow().text(), "store") != "false";
}

}  // namespace

// A policy may differ by credential, model and operation, and streaming has a permission of its own.
uint64_t NativeRoute::RouteId(std::string_view betas) const {
  const model::Provider& provider = *attempts_.provider();
  const std::string_view parts =
      context_.arena->Join({provider.authority, provider.base_path, " ", attempts_.credential_id(), " ",
                            client_.request.route().path, client_.request.stream() ? " stream " : " ", betas});
  return health::IdBelow(attempts_.latest().target_id, parts);
}

uint64_t NativeRoute::BetasId() const {
  return RouteId("betas:" + heads::AnthropicBetas(client_.request.headers()));
}

void NativeRoute::Plan(translation::Task& task) const {
  using translation::NativeUse;
  const bool bedrock = task.provider->type == model::ProviderType::kBedrock;
  // Vertex AI has no route to fall back to, so it gets a later version only if the client has meant it for a cloud.
  const bool version_in_body =
      bedrock || (task.provider->type == model::ProviderType::kVertex && client_.request.moved());
  if (version_in_body && task.route->dialect == model::Dialect::kMessages) {
    task.api_version = clouds::LaterApiVersionIn(client_.request.headers());
  }
  if (!bedrock && task.provider->type != model::ProviderType::kAzure) {
    return;
  }

  const clouds::RefusalMemory& memory = context_.tools->refusals;
  const Attempts::Latest& latest = attempts_.latest();
  const uint64_t caller = attempts_.route().requester.caller;
  if (latest.common_route || (!memory.empty() && memory.Has(RouteId(), caller, context_.now))) {
    // Another target may serve what the common route cannot, unless it needs an object that is stored here.
    const bool has_fallback = attempts_.route().count > 1 && !client_.request.MayBelongToOtherAccount(404);
    task.native = has_fallback ? NativeUse::kNever : NativeUse::kLastResort;
  } else if (bedrock && context_.tools->stores_responses && AsksToStore(client_.request)) {
    task.native = NativeUse::kLastResort;  // Only a translated response is stored here, for any target to continue.
  } else if (latest.known_betas || (!memory.empty() && memory.Has(BetasId(), caller, context_.now))) {
    task.native = NativeUse::kKnownBetas;
  } else {
    task.native = NativeUse::kPreferred;
  }

  // The client's guardrail must not be lost on the way to Converse. One of the operator takes its place.
  const model::TargetDefaults* const defaults = attempts_.defaults();
  const bool target_has_one = defaults != nullptr && !llm::FindMember(defaults->extra_body, "guardrailConfig").empty();
  if (bedrock && !target_has_one && clouds::GuardrailConfigOf(task.provider->constant_lines).empty()) {
    task.guardrail_config = clouds::GuardrailConfigOf(client_.request.headers());
  }
}

std::string NativeRoute::PlanDefaults(const model::TargetDefaults& defaults, std::string_view settings,
                                      translation::Task& task) {
  std::string added = ParameterDefaults(defaults, *task.route, *task.provider, settings);
  if (task.native < translation::NativeUse::kKnownBetas || llm::FindMember(added, "output_config.effort").empty()) {
    return added;
  }
  const provider::Capabilities capabilities = translation::CapabilitiesOfModel(task);
  const bool operator_decides = !llm::FindMember(defaults.extra_body, "thinking").empty();
  if (operator_decides || translation::NativeProtocol(task, capabilities) != model::Dialect::kMessages) {
    return added;
  }

  const std::optional<std::string> with_thinking = WithThinking(added, capabilities, settings);
  if (!with_thinking.has_value() && task.provider->type == model::ProviderType::kBedrock) {
    task.native = translation::NativeUse::kLastResort;
  }
  return with_thinking.value_or(added);
}

http::Head NativeRoute::DecodeHead(Attempt& attempt, const http::Head& head) {
  translation::Translation& translation = *attempt.translation;
  if (head.status >= 400) {
    translation.ExpectNoInvokeStream();
  }

  http::Head decoded = head;
  if (translation.invoke_stream() == nullptr || head.status != 200 || !answer::HasFrames(head)) {
    return decoded;
  }
  for (http::Header& header : std::span(decoded.headers).first(decoded.header_count)) {
    if (header.id == http::HeaderId::kContentType) {
      header.value = dialect::kServerSentEvents;
    } else if (header.id == http::HeaderId::kContentEncoding && !answer::IsIdentity(head)) {
      translation.invoke_stream()->ExpectCompressed();
      header.value = "identity";
    }
  }
  return decoded;
}

std::string_view NativeRoute::DecodeBody(Attempt& attempt, Phase phase, std::string_view bytes, memory::Arena& arena) {
  clouds::InvokeStreamDecoder* const decoder = attempt.translation->invoke_stream();
  // In other phases the bytes are the rest of a response that was given up.
  if (decoder == nullptr || (phase != Phase::kPreview && phase != Phase::kRelay)) {
    return bytes;
  }
  std::string events;
  decoder->Read(bytes, events);
  return arena.Copy(events);
}

// Only a success shows that the route or a beta was the obstacle, and not the credential or the model.
void NativeRoute::Remember() {
  const Attempts::Latest& latest = attempts_.latest();
  const uint64_t caller = attempts_.route().requester.caller;
  if (latest.route_closed && !upstream_.takes_native_route()) {
    context_.tools->refusals.Add(RouteId(), caller, context_.now);
  } else if (latest.known_betas) {
    context_.tools->refusals.Add(BetasId(), caller, context_.now);
  }
}

bool NativeRoute::IsRefusal(const http::Head& head, llm::FailureClass in_body, std::string_view body) {
  using clouds::Refusal;
  Attempts::Latest& latest = attempts_.latest();
  // A corrected parameter loses less than the common route does.
  const bool may_repeat = !latest.common_route && client_.replayable() &&
                          !Correcting(client_, routing_, upstream_).CanCorrect(head, in_body, body);
  const Refusal refusal =
      may_repeat ? clouds::RefusalOf(latest.provider->type, head.status, in_body, body) : Refusal::kNone;
  const bool must_stay_unchanged =
      refusal == Refusal::kRequest &&
      translation::CapabilitiesOfModel(TranslationTaskOf(client_, routing_)).adapt_relayed ==
          provider::Capabilities::Relayed::kUnchanged;
  if (refusal == Refusal::kNone || must_stay_unchanged) {
    if (head.status < 300) {
      Remember();
    } else if (upstream_.takes_native_route()) {
      upstream_.attempt()->translation->ExpectNativeError(head.Value("x-amzn-errortype"));
    }
    return false;
  }

  if (refusal == Refusal::kBeta && !latest.known_betas) {
    latest.known_betas = true;
  } else {
    latest.common_route = true;
    latest.route_closed = refusal == Refusal::kRoute;
  }
  return true;
}

}  // namespace aurora::exchange
