// Health: what one loop knows about its providers: circuit breakers, credential cooldowns and the retry budget.
// A breaker is closed, open or half-open, as in Hystrix. A provider has one for its connections and one for each of its
// models, so that a model that fails takes no other with it.
// The retry budget is a share of the requests plus a small constant rate, as in Finagle.
// Thread: one loop. Time: passed in, monotonic. Bounds: one small struct for each slot; the arrays grow when a new slot
// is first used. Always: a half-open breaker lets one probe through in each open period.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "dataplane/routing/health/causes.h"
#include "dataplane/routing/health/credential_watch.h"
#include "dataplane/routing/health/latencies.h"
#include "dataplane/routing/health/outliers.h"
#include "dataplane/base/types/types.h"
#include "shared/base/rng.h"
#include "shared/base/time.h"

namespace aurora::health {

enum class BreakerState : uint8_t { kClosed, kOpen, kHalfOpen };

// A breaker that failures opened, or that closed again.
struct BreakerChange {
  bool of_model = false;  // `slot` is a model's, else a provider's
  model::Slot slot = model::kNoSlot;
  bool open = false;
  uint32_t failures = 0;  // from TakeFailures only
};

// What a request is sent to: a provider and one of its models. `model` is kNoSlot when the catalog does not have it.
struct Target {
  const model::Provider& provider;
  model::Slot model = model::kNoSlot;
};

class Health {
 public:
  explicit Health(Rng rng) : rng_(rng) {}

  // Whether a request may be sent there now. If a breaker is half-open, that request becomes its probe.
  bool TryTarget(const Target& target, Instant now);
  // Reads the breakers' state and reserves nothing; for choosing a target and for metrics. It is the worse of the
  // provider's and the model's.
  BreakerState Breaker(const Target& target, Instant now) const;
  // The target gave an answer that is no failure.
  void Succeeded(const Target& target);
  // A successful response has begun. That ends a probe, but earlier failures still count until Completed, so that a
  // model whose responses break off gets its breaker opened too.
  void Responding(const Target& target);
  // That response has ended without a failure. A breaker that has opened meanwhile stays open.
  void Completed(const Target& target);
  // The model gave an error, or no answer in time. Other models of the provider are not affected.
  void AnswerFailed(const Target& target, Instant now);
  // No connection to the provider. That affects all of its models.
  void ConnectFailed(const model::Provider& provider, Instant now);
  // The target failed when an earlier run of this process ended: the provider's connections, or the model if there is
  // one. Its breaker is half-open, so the first answer closes it, and TakeChanges tells that.
  void FailedBefore(const Target& target);
  // Another loop or another node says that the target fails: the next request is a probe, and others avoid the target
  // until it is answered. It has no effect on a breaker that is open. Without a probe it is forgotten after kHintLasts.
  static constexpr Duration kHintLasts = Duration::Seconds(60);
  void FailsElsewhere(const Target& target, Instant now);
  // It works again there. Ends only what FailsElsewhere did.
  void WorksElsewhere(const Target& target);
  // Whether the model's latest failure has followed a success, so that it may be a stray one.
  bool FailedOnce(const Target& target) const;
  // The provider asked for a pause: the model's breaker stays open until then.
  void Rest(const Target& target, Instant until);
  // The request ended without a result, for example because the client disconnected. If it was the probe, the next
  // request may be one.
  void Unknown(const Target& target);

  // The breakers that changed since the last call. A further failure of an open breaker is no change, and neither is a
  // pause that the provider asked for.
  std::vector<BreakerChange> TakeChanges();
  bool changed() const { return changed_; }
  // The breakers that TakeChanges told to be open and that have counted failures since the last call.
  std::vector<BreakerChange> TakeFailures();

  // Starts the cooldown of a credential for all its models.
  void CoolCredential(model::Slot credential, Instant until);
  bool CredentialReady(model::Slot credential, Instant now) const;
  // The same for one model, after a 429. `target`: TargetId. `suspect`: see Concerns.
  void CoolModel(model::Slot credential, uint64_t target, Instant now, Instant until, uint64_t suspect = 0);
  bool has_model_cooldowns() const { return !model_ready_.empty(); }
  // The credentials that are in such a cooldown (bit i = index i).
  uint32_t Cooling(const model::Provider& provider, uint64_t target, Instant now, uint64_t caller = 0) const;
  // When the credential's last cooldown ends, of any model.
  Instant CooldownEnd(model::Slot credential) const;
  // Ends the cooldown early, because the provider accepted the credential again.
  void WakeCredential(model::Slot credential, uint64_t target = 0);
  // The credential that is ready first. `ready` is set to that time, or to `now` if it is ready already. -1: the
  // provider has no credentials.
  int SoonestCredential(const model::Provider& provider, Instant now, Instant& ready, uint64_t target = 0) const;
  // Whether ChooseCredential would find one.
  bool HasCredential(const model::Provider& provider, uint32_t tried, Instant now) const;
  // A weighted choice among the credentials that are ready and not in `tried` (bit i = index i). -1: there is none.
  // It is random for `conversation` 0. Any other always gets the same credential (dataplane/routing/health/affinity.h).
  int ChooseCredential(const model::Provider& provider, uint32_t tried, Instant now, uint64_t conversation = 0);

  // The retry budget: 20% of the recent requests plus 3 per second, at most 100.
  void RequestStarted(Instant now);
  bool TryRetry(Instant now);

  // A provider refused a request because of `stream_options`, which this gateway had added. It gets none again.
  void StreamOptionsRefused(model::Slot provider);
  bool RefusesStreamOptions(model::Slot provider) const {
    return provider < no_stream_options_.size() && no_stream_options_[provider];
  }

  // A provider has no route /responses. It is tried again after kNoResponsesLasts, because servers get updated.
  static constexpr Duration kNoResponsesLasts = Duration::Seconds(600);
  void ResponsesMissing(model::Slot provider, Instant now);
  bool LacksResponses(model::Slot provider, Instant now) const {
    return provider < no_responses_until_.size() && now < no_responses_until_[provider];
  }

  CredentialWatch& credentials() { return credentials_; }
  Causes& causes() { return causes_; }
  const Causes& causes() const { return causes_; }
  Latencies& latencies() { return latencies_; }
  const Latencies& latencies() const { return latencies_; }

  Rng& rng() { return rng_; }

  // Of all loops. Null: only the breakers count.
  const Outliers* outliers() const { return outliers_; }
  void set_outliers(const Outliers* outliers) { outliers_ = outliers; }

 private:
  struct Circuit {
    int failures = 0;
    bool open = false;
    bool probing = false;
    bool failed = false;  // it is open because of failures
    bool told = false;    // the value of `failed` at the last TakeChanges
    uint32_t more = 0;    // failures since then that TakeFailures has not returned
    Instant retry_at;     // while open: time from which a probe may be sent
    Instant probe_until;  // a probe without a result no longer blocks the next one from this time on
    Instant hint_until;   // while open because of a hint alone: when it closes by itself; 0 = it is open for a reason

    bool IsOpen(Instant now) const { return open && (hint_until == Instant() || now < hint_until); }
  };
  struct Cooldown {
    Instant until;
    uint64_t suspect = 0;
  };
  using Circuits = std::vector<Circuit>;  // indexed by slot

  static Circuit& At(Circuits& circuits, model::Slot slot);
  static BreakerState StateOf(const Circuits& circuits, model::Slot slot, Instant now);
  static bool Blocks(const Circuits& circuits, model::Slot slot, Instant now);
  static void Probe(Circuits& circuits, model::Slot slot, Instant now);
  // The model's, or the provider's if the target has no model. Null: it never opens.
  Circuit* CircuitOf(const Target& target);
  void Close(Circuit& circuit);
  void Close(Circuits& circuits, model::Slot slot);
  void Fail(Circuits& circuits, model::Slot slot, const model::Resilience& rules, Instant now);
  void Refill(Instant now);
  Instant ReadyAt(model::Slot credential, uint64_t target, uint64_t caller = 0) const;

  Rng rng_;
  const Outliers* outliers_ = nullptr;
  CredentialWatch credentials_;
  Latencies latencies_;
  Circuits providers_;                     // fail when no connection can be made
  Circuits models_;                        // fail when the answer is an error or does not come
  bool changed_ = false;                   // TakeChanges may have something to return
  std::vector<Instant> credential_ready_;  // indexed by slot; 0 = ready
  std::map<std::pair<model::Slot, uint64_t>, Cooldown> model_ready_;
  std::vector<bool> no_stream_options_;    // indexed by slot
  std::vector<Instant> no_responses_until_;  // indexed by slot
  int64_t retry_milli_tokens_ = 10'000;
  Instant refilled_;
  Causes causes_;
};

// Parses Retry-After: seconds, with or without a fraction, or an HTTP date. Returns the wait, between 0 and 1 h, or
// `fallback` if the value is absent or invalid.
Duration ParseRetryAfter(std::string_view value, int64_t unix_s, Duration fallback);
// The same, but `milliseconds` (the header retry-after-ms) is more precise and comes first.
Duration ParsePause(std::string_view milliseconds, std::string_view retry_after, int64_t unix_s, Duration fallback);

// Parses when a limit of OpenAI's is whole again: "12ms", "1s", "6m0s". Between 0 and 1 h; 0 if it is invalid.
Duration ParseReset(std::string_view value);

}  // namespace aurora::health
