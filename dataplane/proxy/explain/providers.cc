#include "dataplane/proxy/explain/providers.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "dataplane/base/types/unlisted.h"

namespace aurora::explain {
namespace {

using health::BreakerState;

std::string_view CircuitName(BreakerState state) {
  return state == BreakerState::kOpen ? "open" : state == BreakerState::kHalfOpen ? "half_open" : "closed";
}

ProviderSeen Seen(const model::Provider& provider, const health::Health& health, Instant now) {
  ProviderSeen out;
  out.name = provider.name;
  out.circuit = health.Breaker({provider}, now);
  out.keys.reserve(provider.credentials.size());
  for (const model::Credential& credential : provider.credentials) {
    const Instant ready = std::max(health.CooldownEnd(credential.slot), now);
    out.keys.push_back({credential.id, (ready - now).millis()});
  }
  return out;
}

void AddServers(const pool::Pool& pool, Instant now, ProviderSeen& out) {
  for (const auto& server : pool.servers) {
    const Duration first_token = server->TypicalFirstToken();
    out.servers.push_back({server->address(), pool::kStateNames[static_cast<size_t>(server->state())],
                           server->Reason(now), server->requests(), (first_token.micros() + 999) / 1000});
  }
}

void WriteServers(const std::vector<ServerSeen>& servers, dialect::JsonWriter& writer) {
  if (servers.empty()) {
    return;  // A control plane of 0.6.0 does not know the member.
  }
  memory::Arena arena;
  writer.Array("servers");
  for (const ServerSeen& server : servers) {
    writer.Object().Text("address", dialect::Escape(server.address, arena)).Text("state", server.state);
    writer.Text("reason", dialect::Escape(server.reason, arena)).Number("running_requests", server.running_requests);
    writer.Number("first_token_ms", server.first_token_ms).EndObject();
  }
  writer.EndArray();
}

std::optional<FailureSeen> SeenAt(Instant now, const health::Incident* incident) {
  return incident == nullptr ? std::nullopt : std::optional(FailureSeen{*incident, (now - incident->at).millis()});
}

void KeepLatest(const std::optional<FailureSeen>& other, std::optional<FailureSeen>& into) {
  if (other.has_value() && (!into.has_value() || other->age_ms < into->age_ms)) {
    into = other;
  }
}

void WriteFailure(std::string_view name, const std::optional<FailureSeen>& failure, dialect::JsonWriter& writer) {
  if (!failure.has_value()) {
    return;
  }
  memory::Arena arena;
  const health::Incident& incident = failure->incident;
  writer.Object(name).Text("cause", health::NameOf(incident.cause)).Number("status", incident.status);
  writer.Text("model", dialect::Escape(incident.model, arena)).Text("detail", dialect::Escape(incident.detail, arena));
  writer.Number("age_ms", failure->age_ms).EndObject();
}

// The loops see different requests, so each knows a part.
void Merge(const ProviderSeen& other, ProviderSeen& into) {
  const auto rank = [](BreakerState state) {
    return state == BreakerState::kOpen ? 2 : state == BreakerState::kHalfOpen ? 1 : 0;
  };
  into.circuit = rank(other.circuit) > rank(into.circuit) ? other.circuit : into.circuit;
  into.failing.insert(other.failing.begin(), other.failing.end());
  for (size_t i = 0; i < std::min(into.keys.size(), other.keys.size()); ++i) {
    into.keys[i].rests_ms = std::max(into.keys[i].rests_ms, other.keys[i].rests_ms);
    KeepLatest(other.keys[i].failure, into.keys[i].failure);
  }
  KeepLatest(other.last_failure, into.last_failure);
  into.answers_after_ms = into.answers_after_ms == 0    ? other.answers_after_ms
                          : other.answers_after_ms == 0 ? into.answers_after_ms
                                                        : (into.answers_after_ms + other.answers_after_ms) / 2;
}

void Write(const ProviderSeen& provider, dialect::JsonWriter& writer) {
  memory::Arena arena;
  writer.Object().Text("name", dialect::Escape(provider.name, arena)).Text("circuit", CircuitName(provider.circuit));
  WriteFailure("last_failure", provider.last_failure, writer);
  if (provider.probe_error.has_value()) {
    writer.Object("probe").Text("error", dialect::Escape(*provider.probe_error, arena)).EndObject();
  }
  WriteServers(provider.servers, writer);
  writer.Number("answers_after_ms", provider.answers_after_ms).Array("failing_models");
  for (const std::string& model : provider.failing) {
    writer.Text(dialect::Escape(model, arena));
  }
  writer.EndArray().Array("keys");
  for (const KeySeen& key : provider.keys) {
    writer.Object().Text("id", dialect::Escape(key.id, arena)).Number("rests_ms", key.rests_ms);
    WriteFailure("failure", key.failure, writer);
    writer.EndObject();
  }
  writer.EndArray().Array("models");
  for (const std::string& model : provider.models) {
    writer.Text(dialect::Escape(model, arena));
  }
  writer.EndArray().EndObject();
}

}  // namespace

std::vector<ProviderSeen> SeenOf(const exchange::Context& loop, bool models) {
  std::vector<ProviderSeen> out;
  if (loop.snapshot == nullptr || loop.health == nullptr) {
    return out;
  }
  const model::Catalog& catalog = *loop.snapshot->catalog;
  out.reserve(catalog.providers.size());
  for (const model::Provider& provider : catalog.providers) {
    out.push_back(Seen(provider, *loop.health, loop.now));
    if (const pool::Pool* const pool = pool::PoolOf(loop.pools.get(), provider)) {
      AddServers(*pool, loop.now, out.back());
    }
  }
  std::vector<int64_t> answered(out.size());
  for (const model::Model& model : catalog.models) {
    const model::Provider& provider = catalog.providers[model.provider_index];
    ProviderSeen& seen = out[model.provider_index];
    if (models && model.enabled && seen.models.size() < kModelNamesMax) {
      seen.models.push_back(model.id);
    }
    if (seen.circuit == BreakerState::kClosed &&
        loop.health->Breaker({provider, model.slot}, loop.now) == BreakerState::kOpen) {
      seen.failing.insert(model.id);
    }
    for (const bool stream : {false, true}) {
      if (const int64_t mean = loop.health->latencies().Mean(model.slot, stream).micros(); mean > 0) {
        seen.answers_after_ms += std::max<int64_t>(mean / 1000, 1);
        ++answered[model.provider_index];
      }
    }
  }
  for (size_t i = 0; i < out.size(); ++i) {
    out[i].answers_after_ms /= std::max<int64_t>(answered[i], 1);
  }
  return out;
}

void AddCauses(const exchange::Context& loop, std::vector<ProviderSeen>& providers) {
  if (providers.empty()) {
    return;
  }
  const model::Catalog& catalog = *loop.snapshot->catalog;
  std::vector<int64_t> served(providers.size());
  for (const model::Model& model : catalog.models) {
    served[model.provider_index] += model.enabled && !model::IsPlaceholder(model) ? 1 : 0;
  }

  const health::Causes& causes = loop.health->causes();
  for (size_t i = 0; i < providers.size(); ++i) {
    const model::Provider& provider = catalog.providers[i];
    providers[i].served_models = served[i];
    providers[i].last_failure = SeenAt(loop.now, causes.Of(provider, loop.now));
    for (size_t k = 0; k < provider.credentials.size(); ++k) {
      KeySeen& key = providers[i].keys[k];
      key.failure = SeenAt(loop.now, causes.Of(provider.credentials[k], loop.now));
      // A rate limit ends with its cooldown, while a rejected key stays rejected.
      if (key.failure.has_value() && key.failure->incident.cause == health::Cause::kRateLimited && key.rests_ms == 0) {
        key.failure.reset();
      }
    }
  }
}

std::string JsonOf(const std::vector<TriedKey>& keys) {
  std::string out;
  memory::Arena arena;
  dialect::JsonWriter writer(out);
  writer.Object().Array("keys");
  for (const TriedKey& key : keys) {
    writer.Object().Text("id", dialect::Escape(key.id, arena)).Text("problem", dialect::Escape(key.problem, arena));
    writer.Number("models", static_cast<int64_t>(key.models)).Number("took_ms", key.took_ms);
    writer.Bool("untested", key.untested).EndObject();
  }
  writer.EndArray().EndObject();
  return out;
}

std::string JsonOf(const std::vector<std::vector<ProviderSeen>>& loops) {
  std::vector<ProviderSeen> all = loops.empty() ? std::vector<ProviderSeen>() : loops.front();
  for (size_t i = 1; i < loops.size(); ++i) {
    for (const ProviderSeen& other : loops[i]) {  // a loop may have newer policy, with other providers
      const auto same = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name == other.name; });
      if (same != all.end()) {
        Merge(other, *same);
      }
    }
  }
  std::string out;
  dialect::JsonWriter writer(out);
  writer.Object().Array("providers");
  int64_t served_models = 0;
  for (const ProviderSeen& provider : all) {
    Write(provider, writer);
    served_models += provider.served_models.value_or(0);
  }
  writer.EndArray();
  if (!all.empty() && all.front().served_models.has_value()) {
    writer.Number("served_models", served_models);
  }
  writer.EndObject();
  return out;
}

}  // namespace aurora::explain
