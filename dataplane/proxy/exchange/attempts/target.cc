#include "dataplane/proxy/exchange/attempts/target.h"

#include "shared/http/url.h"

namespace aurora::exchange {
namespace {

// The models that reject `max_tokens` are OpenAI's reasoning models.
bool NeedsPreviewVersion(const Attempts& attempts) {
  const model::Model* const listed = attempts.model();
  return attempts.latest().preview_version ||
         (listed != nullptr && listed->capabilities.rejected_limit == provider::Capabilities::LimitName::kMaxTokens);
}

}  // namespace

void RecordTarget(ClientSide& client, const Attempts& attempts, const Attempt* attempt) {
  const model::Provider& provider = client.catalog().providers[attempts.target().provider];
  model::UsageRecord& record = client.record();
  record.provider = provider.name;
  record.provider_slot = provider.slot;
  record.credential_id = attempt == nullptr ? "" : attempts.credential_id();
  record.server = attempt == nullptr ? std::string_view() : attempts.server_address();

  if (const model::Model* const listed = attempts.model(); listed != nullptr) {
    record.model = listed->id;
    record.model_slot = listed->slot;
  } else if (client.request.by_model()) {
    record.model = routing::ModelName(client.catalog(), attempts.target(), client.request.model());
    record.model_slot = model::kNoSlot;
  }
}

Destination DestinationOf(const ClientSide& client, const Attempts& attempts) {
  std::string_view location = attempts.location();
  if (client.request.upload() != nullptr && location.empty()) [[unlikely]] {
    location = client.request.upload()->target;
  }
  return {.provider = *attempts.provider(),
          .credential = attempts.credential(),
          .model = routing::UpstreamName(client.catalog(), attempts.target(), client.request.model()),
          .location = location,
          .defaults = attempts.defaults(),
          .needs_preview = attempts.provider()->type == model::ProviderType::kAzure && NeedsPreviewVersion(attempts)};
}

translation::Task TranslationTaskOf(const ClientSide& client, const Routing& routing) {
  const ClientRequest& request = client.request;
  const Attempts& attempts = routing.attempts;
  const model::Model* const listed = attempts.model();
  const model::Alias* const alias = attempts.route().alias;

  // The translator relays a route that no provider relays, with its query.
  const bool by_method = request.route().matching == routes::Matching::kGoogleMethod;
  const bool has_query = by_method || request.route().relayed_by == routes::RelayedBy::kNone;
  const std::string_view target = has_query ? request.target() : std::string_view();

  return {.route = &request.route(),
          .query = by_method || request.path_names_model() ? http::QueryOf(target) : target,
          .body = request.body(),
          .abridged = request.abridged(),
          .model = request.model(),
          .model_there = routing::UpstreamName(client.catalog(), attempts.target(), request.model()),
          .provider = attempts.provider(),
          .output_max = listed == nullptr ? 0 : listed->output_max,
          .capabilities = listed == nullptr ? nullptr : &listed->capabilities,
          .catalog = client.catalog().facts.get(),
          .alias = alias == nullptr ? nullptr : &alias->stored(),  // A job may outlive the route.
          .asks_usage = LacksUsage(client.context(), request, *attempts.provider()),
          .instructions =
              request.instructions_changed() ? dialect::Instructions::kChanged : dialect::Instructions::kOfClient,
          .chat_only = (routing.without_responses & attempts.target_bit()) != 0,
          .stream = request.stream(),
          .may_mix_protocols = request.may_mix_protocols(),
          .unix_s = client.context().unix_us / 1'000'000};
}

}  // namespace aurora::exchange
