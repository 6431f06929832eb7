#include "dataplane/proxy/explain/providers.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"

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

// The loops see different requests, so each knows a part.
void Merge(const ProviderSeen& other, ProviderSeen& into) {
  const auto rank = [](BreakerState state) {
    return state == BreakerState::kOpen ? 2 : state == BreakerState::kHalfOpen ? 1 : 0;
  };
  into.circuit = rank(other.circuit) > rank(into.circuit) ? other.circuit : into.circuit;
  into.failing.insert(other.failing.begin(), other.failing.end());
  for (size_t i = 0; i < std::min(into.keys.size(), other.keys.size()); ++i) {
    into.keys[i].rests_ms = std::max(into.keys[i].rests_ms, other.keys[i].rests_ms);
  }
  into.answers_after_ms = into.answers_after_ms == 0    ? other.answers_after_ms
                          : other.answers_after_ms == 0 ? into.answers_after_ms
                                                        : (into.answers_after_ms + other.answers_after_ms) / 2;
}

void Write(const ProviderSeen& provider, dialect::JsonWriter& writer) {
  memory::Arena arena;
  writer.Object().Text("name", dialect::Escape(provider.name, arena)).Text("circuit", CircuitName(provider.circuit));
  writer.Number("answers_after_ms", provider.answers_after_ms).Array("failing_models");
  for (const std::string& model : provider.failing) {
    writer.Text(dialect::Escape(model, arena));
  }
  writer.EndArray().Array("keys");
  for (const KeySeen& key : provider.keys) {
    writer.Object().Text("id", dialect::Escape(key.id, arena)).Number("rests_ms", key.rests_ms).EndObject();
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
  for (const ProviderSeen& provider : all) {
    Write(provider, writer);
  }
  writer.EndArray().EndObject();
  return out;
}

}  // namespace aurora::explain
