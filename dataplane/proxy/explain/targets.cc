#include "dataplane/proxy/explain/targets.h"

#include <algorithm>
#include <bit>
#include <span>
#include <string>

#include "absl/strings/str_format.h"
#include "dataplane/base/types/charge.h"
#include "dataplane/base/types/unlisted.h"
#include "dataplane/routing/auth/access.h"
#include "dataplane/routing/health/ids.h"
#include "dataplane/routing/health/target_view.h"
#include "dataplane/routing/router/named.h"

namespace aurora::explain {
namespace {

using routing::Candidate;

std::string CooldownNote(const model::Provider& provider, uint64_t target, const health::Health& health, Instant now) {
  const uint32_t cooling = health.Cooling(provider, target, now);
  if (cooling == 0) {
    return "";
  }
  const bool any_rejected = std::ranges::any_of(
      provider.credentials, [&](const model::Credential& one) { return !health.CredentialReady(one.slot, now); });
  return "; " + std::to_string(std::popcount(cooling)) + " of its " + std::to_string(provider.credentials.size()) +
         " credentials are in cooldown after " + (any_rejected ? "a rejection" : "a rate limit");
}

// What the alias's strategy has compared.
std::string Compared(const model::Catalog& catalog, const routing::Question& question, const Candidate& candidate,
                     std::string_view name, const model::Alias* alias, const health::Health& health) {
  if (alias == nullptr || alias->strategy == model::Strategy::kWeighted) {
    return "";
  }
  const model::Provider& provider = catalog.providers[candidate.provider];
  if (alias->strategy == model::Strategy::kLatency) {
    const model::Slot slot = candidate.model == routing::kNoModel
                                 ? model::UnlistedSlot(catalog, candidate.provider, name)
                                 : catalog.models[candidate.model].slot;
    const int64_t mean_ms = health.latencies().Mean(slot, question.stream).millis();
    return mean_ms == 0 ? "; its latency is unknown" : "; its time to first byte is " + std::to_string(mean_ms) + " ms";
  }
  const model::Price* price = model::PriceOf(catalog, model::FactsOf(catalog, provider.name, name), provider.name, name,
                                             question.unix_us / 1'000'000);
  if (price == nullptr) {
    return provider.self_hosted() ? "; it is self-hosted" : "; it has no price";
  }
  const auto usd = [](int64_t pico_usd) { return absl::StrFormat("$%g", static_cast<double>(pico_usd) / 1e6); };
  return "; a million tokens cost " + usd(price->rates.input) + " in and " + usd(price->rates.output) + " out";
}

const char* WhenTried(const routing::Route& route, uint32_t i) {
  switch (route.RoleAt(i)) {
    case model::TargetRole::kSearch:
      return "tried if a target cannot run the request's web search";
    case model::TargetRole::kContextWindow:
      return "tried if the prompt exceeds a context window";
    case model::TargetRole::kContentPolicy:
      return "tried if a content filter rejects the request";
    case model::TargetRole::kRegular:
      break;
  }
  return i == 0 ? "tried first" : "tried if earlier targets fail";
}

Target Chosen(const model::Catalog& catalog, const routing::Question& question, const routing::Route& route, uint32_t i,
              const health::Health& health) {
  const Candidate& candidate = route.candidates[i];
  const model::Provider& provider = catalog.providers[candidate.provider];
  Target out{.provider = provider.name,
             .model = std::string(routing::ModelName(catalog, candidate, question.asked)),
             .place = static_cast<int>(i) + 1,
             .reason = WhenTried(route, i)};
  const uint64_t id = health::TargetId(provider.name, out.model);
  out.open = health::TargetView(health, routing::TargetOf(catalog, candidate), id, question.requester, question.now)
                 .breaker_open();
  out.reason += Compared(catalog, question, candidate, out.model, route.alias, health);
  out.reason += out.open ? "; its circuit is open, so it comes last" : "";
  if (!out.open && health.outliers() != nullptr) {
    const health::Standing standing = health.outliers()->StandingOf(id, question.requester);
    out.reason += standing >= health::Standing::kEjected ? "; it fails often, so only probes prefer it" : "";
    out.reason += standing == health::Standing::kRecovering ? "; its traffic is returning after failures" : "";
  }
  out.reason += provider.client_credential ? "; it is skipped unless the client sends its own credential" : "";
  out.reason += CooldownNote(provider, id, health, question.now);
  out.reason += routing::Relays(provider, *question.endpoint) ? "" : "; the request is translated for it";
  return out;
}

const char* WhyRemoved(admission::Removal removal) {
  switch (removal) {
    case admission::Removal::kClientCredential:
      return "it is skipped unless the client sends its own credential";
    case admission::Removal::kNoPrice:
      return "it has no price, and a budget has reject_unpriced";
    case admission::Removal::kSpentBudget:
      return "a budget that counts it is spent";
    case admission::Removal::kNoFallback:
      break;
  }
  return "a workflow has fallback: false";
}

std::string WhyLeftOut(const model::Catalog& catalog, const routing::Question& question, const routing::Named& named) {
  const model::Provider& provider = catalog.providers[named.provider];
  const model::Model& model = catalog.models[named.model];
  if (!model.enabled) {
    return "the model is disabled";
  }
  const policy::Target target{provider.name, model.id, named.by_alias ? question.asked : std::string_view()};
  if (const std::string_view why = policy::WhyNot(*question.key, catalog, target); !why.empty()) {
    return "the key may not use it: " + std::string(why);
  }
  return routing::Serves(provider, *question.endpoint) ? "enough targets are ranked higher"
                                                       : "its provider does not serve this path";
}

}  // namespace

std::vector<Target> TargetsOf(const model::Catalog& catalog, const routing::Question& question,
                              const routing::Route& route, const health::Health& health,
                              const admission::Trial& trial) {
  std::vector<Target> out;
  out.reserve(route.count);
  for (uint32_t i = 0; i < route.count; ++i) {
    out.push_back(Chosen(catalog, question, route, i, health));
  }

  for (const admission::Trial::Target& target : trial.targets) {
    if (target.removal.has_value()) {
      out.push_back({.provider = catalog.providers[target.candidate.provider].name,
                     .model = target.model,
                     .place = 0,
                     .reason = WhyRemoved(*target.removal)});
    }
  }

  // The router has not chosen these at all.
  const auto model_of = [](const admission::Trial::Target& target) { return target.candidate.model; };
  for (const routing::Named& named : routing::ModelsNamed(catalog, question.asked, route.alias)) {
    if (!std::ranges::contains(trial.targets, named.model, model_of)) {
      out.push_back({.provider = catalog.providers[named.provider].name,
                     .model = catalog.models[named.model].id,
                     .place = 0,
                     .reason = WhyLeftOut(catalog, question, named)});
    }
  }
  return out;
}

}  // namespace aurora::explain
