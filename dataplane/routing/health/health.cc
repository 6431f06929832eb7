#include "dataplane/routing/health/health.h"

#include <algorithm>

#include "dataplane/routing/health/affinity.h"

namespace aurora::health {
namespace {

// A probe may think as long as any request, but others do not wait for it longer than this.
constexpr Duration kProbeMax = Duration::Seconds(5);
constexpr size_t kCredentialsMax = 32;      // one bit each in `tried`
constexpr int64_t kTokensMax = 100'000;     // milli-retries
constexpr int64_t kTokensPerRequest = 200;  // 20% of the requests
constexpr int64_t kTokensPerSecond = 3'000;

}  // namespace

BreakerState Health::StateOf(const Circuits& circuits, model::Slot slot, Instant now) {
  if (slot >= circuits.size() || !circuits[slot].IsOpen(now)) {
    return BreakerState::kClosed;
  }
  return now >= circuits[slot].retry_at ? BreakerState::kHalfOpen : BreakerState::kOpen;
}

BreakerState Health::Breaker(const Target& target, Instant now) const {
  const BreakerState provider = StateOf(providers_, target.provider.slot, now);
  const BreakerState model = StateOf(models_, target.model, now);
  return provider == BreakerState::kOpen || model == BreakerState::kClosed ? provider : model;
}

bool Health::Blocks(const Circuits& circuits, model::Slot slot, Instant now) {
  if (slot >= circuits.size() || !circuits[slot].IsOpen(now)) {
    return false;
  }
  return now < circuits[slot].retry_at || (circuits[slot].probing && now < circuits[slot].probe_until);
}

void Health::Probe(Circuits& circuits, model::Slot slot, Instant now) {
  if (slot < circuits.size() && circuits[slot].open) {
    circuits[slot].probing = true;
    circuits[slot].probe_until = now + kProbeMax;
  }
}

bool Health::TryTarget(const Target& target, Instant now) {
  if (Blocks(providers_, target.provider.slot, now) || Blocks(models_, target.model, now)) {
    return false;
  }
  Probe(providers_, target.provider.slot, now);
  Probe(models_, target.model, now);
  return true;
}

void Health::ResponsesMissing(model::Slot provider, Instant now) {
  if (provider == model::kNoSlot) {
    return;
  }
  no_responses_until_.resize(std::max(no_responses_until_.size(), size_t{provider} + 1));
  no_responses_until_[provider] = now + kNoResponsesLasts;
}

void Health::StreamOptionsRefused(model::Slot provider) {
  if (provider == model::kNoSlot) {
    return;
  }
  if (provider >= no_stream_options_.size()) {
    no_stream_options_.resize(size_t{provider} + 1);
  }
  no_stream_options_[provider] = true;
}

void Health::Close(Circuit& circuit) {
  const bool told = circuit.told;
  circuit = Circuit{};
  circuit.told = told;
  changed_ = changed_ || told;
}

void Health::Close(Circuits& circuits, model::Slot slot) {
  if (slot < circuits.size()) {
    Close(circuits[slot]);
  }
}

std::vector<BreakerChange> Health::TakeChanges() {
  std::vector<BreakerChange> changes;
  changed_ = false;
  for (Circuits* circuits : {&providers_, &models_}) {
    for (size_t slot = 0; slot < circuits->size(); ++slot) {
      Circuit& circuit = (*circuits)[slot];
      if (circuit.failed != circuit.told) {
        circuit.told = circuit.failed;
        changes.push_back({circuits == &models_, static_cast<model::Slot>(slot), circuit.failed});
      }
    }
  }
  return changes;
}

std::vector<BreakerChange> Health::TakeFailures() {
  std::vector<BreakerChange> failures;
  for (Circuits* circuits : {&providers_, &models_}) {
    for (size_t slot = 0; slot < circuits->size(); ++slot) {
      if (Circuit& circuit = (*circuits)[slot]; circuit.more > 0) {
        failures.push_back({circuits == &models_, static_cast<model::Slot>(slot), true, circuit.more});
        circuit.more = 0;
      }
    }
  }
  return failures;
}

void Health::Succeeded(const Target& target) {
  Close(providers_, target.provider.slot);
  Close(models_, target.model);
}

void Health::Responding(const Target& target) {
  Close(providers_, target.provider.slot);
  if (target.model < models_.size() && models_[target.model].open) {
    Close(models_, target.model);
  }
}

void Health::Completed(const Target& target) {
  if (target.model < models_.size() && !models_[target.model].open) {
    models_[target.model].failures = 0;
  }
}

// Requires: a slot other than kNoSlot.
Health::Circuit& Health::At(Circuits& circuits, model::Slot slot) {
  if (slot >= circuits.size()) {
    circuits.resize(size_t{slot} + 1);
  }
  return circuits[slot];
}

void Health::Fail(Circuits& circuits, model::Slot slot, const model::Resilience& rules, Instant now) {
  if (slot == model::kNoSlot || rules.breaker_failures <= 0) {
    return;
  }
  Circuit& circuit = At(circuits, slot);
  if (circuit.open && !circuit.IsOpen(now)) {
    Close(circuits, slot);
  }
  circuit.probing = false;
  ++circuit.failures;
  circuit.more += circuit.told ? 1 : 0;
  if (circuit.failures >= rules.breaker_failures) {
    circuit.hint_until = Instant();
    circuit.open = true;
    circuit.failed = true;
    circuit.retry_at = now + rules.breaker_open;
    changed_ = changed_ || !circuit.told;
  }
}

void Health::AnswerFailed(const Target& target, Instant now) {
  Close(providers_, target.provider.slot);  // it was reached
  Fail(models_, target.model, target.provider.resilience, now);
}

void Health::ConnectFailed(const model::Provider& provider, Instant now) {
  Fail(providers_, provider.slot, provider.resilience, now);
}

Health::Circuit* Health::CircuitOf(const Target& target) {
  const bool of_model = target.model != model::kNoSlot;
  const model::Slot slot = of_model ? target.model : target.provider.slot;
  return slot == model::kNoSlot || target.provider.resilience.breaker_failures <= 0
             ? nullptr
             : &At(of_model ? models_ : providers_, slot);
}

void Health::FailedBefore(const Target& target) {
  if (Circuit* const circuit = CircuitOf(target); circuit != nullptr) {
    circuit->open = circuit->failed = circuit->told = true;
    circuit->failures = target.provider.resilience.breaker_failures - 1;  // so one more failure opens it for longer
  }
}

void Health::FailsElsewhere(const Target& target, Instant now) {
  if (Circuit* const circuit = CircuitOf(target); circuit != nullptr && !circuit->IsOpen(now)) {
    circuit->open = true;
    circuit->probing = false;
    circuit->failures = target.provider.resilience.breaker_failures - 1;
    circuit->hint_until = now + kHintLasts;
  }
}

void Health::WorksElsewhere(const Target& target) {
  if (Circuit* const circuit = CircuitOf(target);
      circuit != nullptr && circuit->open && circuit->hint_until != Instant()) {
    Close(*circuit);
  }
}

bool Health::FailedOnce(const Target& target) const {
  const bool has_responded = latencies_.Mean(target.model, false) + latencies_.Mean(target.model, true) > Duration();
  return has_responded && target.model < models_.size() && models_[target.model].failures <= 1;
}

void Health::Rest(const Target& target, Instant until) {
  if (target.model == model::kNoSlot || target.provider.resilience.breaker_failures <= 0) {
    return;
  }
  Circuit& circuit = At(models_, target.model);
  circuit.open = true;
  circuit.hint_until = Instant();
  circuit.retry_at = std::max(circuit.retry_at, until);
}

void Health::Unknown(const Target& target) {
  for (const auto& [circuits, slot] : {std::pair(&providers_, target.provider.slot), {&models_, target.model}}) {
    if (slot < circuits->size()) {
      (*circuits)[slot].probing = false;
    }
  }
}

void Health::CoolCredential(model::Slot credential, Instant until) {
  if (credential == model::kNoSlot) {
    return;
  }
  if (credential >= credential_ready_.size()) {
    credential_ready_.resize(size_t{credential} + 1);
  }
  credential_ready_[credential] = std::max(credential_ready_[credential], until);
}

bool Health::CredentialReady(model::Slot credential, Instant now) const {
  return credential >= credential_ready_.size() || credential_ready_[credential] <= now;
}

void Health::CoolModel(model::Slot credential, uint64_t target, Instant now, Instant until, uint64_t suspect) {
  constexpr size_t kModelsMax = 4096;  // clients choose the names
  std::erase_if(model_ready_, [now](const auto& each) { return each.second.until <= now; });
  if (credential != model::kNoSlot && model_ready_.size() < kModelsMax) {
    Cooldown& cooldown = model_ready_[{credential, target}];
    cooldown = {std::max(cooldown.until, until), suspect};
  }
}

Instant Health::ReadyAt(model::Slot credential, uint64_t target, uint64_t caller) const {
  const auto of_model = model_ready_.find({credential, target});
  const bool applies = of_model != model_ready_.end() && Concerns(of_model->second.suspect, caller);
  return std::max(credential < credential_ready_.size() ? credential_ready_[credential] : Instant(),
                  applies ? of_model->second.until : Instant());
}

uint32_t Health::Cooling(const model::Provider& provider, uint64_t target, Instant now, uint64_t caller) const {
  uint32_t cooling = 0;
  for (size_t i = 0; i < std::min(provider.credentials.size(), kCredentialsMax); ++i) {
    cooling |= ReadyAt(provider.credentials[i].slot, target, caller) > now ? 1U << i : 0;
  }
  return cooling;
}

Instant Health::CooldownEnd(model::Slot credential) const {
  Instant end = ReadyAt(credential, 0);
  for (auto at = model_ready_.lower_bound({credential, 0}); at != model_ready_.end() && at->first.first == credential;
       ++at) {
    end = std::max(end, at->second.until);
  }
  return end;
}

void Health::WakeCredential(model::Slot credential, uint64_t target) {
  model_ready_.erase({credential, target});
  if (credential < credential_ready_.size()) {
    credential_ready_[credential] = Instant();
  }
}

int Health::SoonestCredential(const model::Provider& provider, Instant now, Instant& ready, uint64_t target) const {
  int soonest = -1;
  const size_t n = std::min<size_t>(provider.credentials.size(), kCredentialsMax);
  for (size_t i = 0; i < n; ++i) {
    const Instant at = std::max(ReadyAt(provider.credentials[i].slot, target), now);
    if (provider.credentials[i].weight > 0 && (soonest < 0 || at < ready)) {
      soonest = static_cast<int>(i);
      ready = at;
    }
  }
  return soonest;
}

bool Health::HasCredential(const model::Provider& provider, uint32_t tried, Instant now) const {
  for (size_t i = 0; i < std::min<size_t>(provider.credentials.size(), kCredentialsMax); ++i) {
    if ((tried >> i & 1u) == 0 && provider.credentials[i].weight > 0 &&
        CredentialReady(provider.credentials[i].slot, now)) {
      return true;
    }
  }
  return false;
}

int Health::ChooseCredential(const model::Provider& provider, uint32_t tried, Instant now, uint64_t conversation) {
  const size_t n = std::min<size_t>(provider.credentials.size(), kCredentialsMax);
  if (conversation != 0) [[unlikely]] {
    int nearest = -1;
    double least = 0;
    for (size_t i = 0; i < n; ++i) {
      const model::Credential& credential = provider.credentials[i];
      if ((tried >> i & 1u) != 0 || credential.weight == 0 || !CredentialReady(credential.slot, now)) {
        continue;
      }
      const double distance = DistanceOf(conversation, credential.id, credential.weight);
      if (nearest < 0 || distance < least) {
        nearest = static_cast<int>(i);
        least = distance;
      }
    }
    return nearest;
  }
  uint64_t total = 0;
  for (size_t i = 0; i < n; ++i) {
    if ((tried >> i & 1u) == 0 && CredentialReady(provider.credentials[i].slot, now)) {
      total += provider.credentials[i].weight;
    }
  }
  if (total == 0) {
    return -1;
  }
  uint64_t pick = n == 1 ? 0 : rng_.Below(total);
  for (size_t i = 0; i < n; ++i) {
    if ((tried >> i & 1u) == 0 && CredentialReady(provider.credentials[i].slot, now)) {
      const uint64_t weight = provider.credentials[i].weight;
      if (pick < weight) {
        return static_cast<int>(i);
      }
      pick -= weight;
    }
  }
  return -1;
}

void Health::Refill(Instant now) {
  if (now <= refilled_) {
    return;
  }
  // One second is enough to fill the budget. The limit prevents an overflow after a longer pause.
  const int64_t us = std::min<int64_t>((now - refilled_).micros(), 60'000'000);
  const int64_t gained = us * kTokensPerSecond / 1'000'000;
  if (gained > 0) {
    retry_milli_tokens_ = std::min(kTokensMax, retry_milli_tokens_ + gained);
    refilled_ = now;
  }
}

void Health::RequestStarted(Instant now) {
  Refill(now);
  retry_milli_tokens_ = std::min(kTokensMax, retry_milli_tokens_ + kTokensPerRequest);
}

bool Health::TryRetry(Instant now) {
  Refill(now);
  if (retry_milli_tokens_ < 1000) {
    return false;
  }
  retry_milli_tokens_ -= 1000;
  return true;
}

}  // namespace aurora::health
