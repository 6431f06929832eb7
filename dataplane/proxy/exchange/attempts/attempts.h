// Attempts: begins each attempt of a request at the next of its Targets, applies the retry decision
// (dataplane/routing/retries/retry.h), and reports every result to the circuit breakers and cooldowns.
// Source: docs/reference/retries.md. Thread: one loop. Pure. Bounds: routing::kCandidatesMax targets.
// Always: a request counts against the breaker of a target once, however often it was tried there. Provider and
// credential point into the catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/routing/pool/servers.h"
#include "dataplane/routing/retries/pause.h"
#include "dataplane/routing/retries/retry.h"
#include "dataplane/routing/retries/targets.h"
#include "dataplane/routing/retries/timeouts.h"
#include "dataplane/translate/translator/correction.h"
#include "shared/http/message.h"

namespace aurora::exchange {

class Attempts {
 public:
  enum class Connection : uint8_t { kNone, kPending, kResponding };
  // Each attempt gets a new one.
  struct Latest {
    const model::Provider* provider = nullptr;
    std::unique_ptr<std::string> location;
    std::unique_ptr<pool::Lease> server;  // null: the provider is no pool
    uint64_t target_id = 0;
    Instant begun;
    Instant written;
    uint32_t pause_ms = 0;  // that the provider asked for before the next attempt
    uint16_t status = 0;    // of its response
    AttemptFailure failure = AttemptFailure::kNone;
    Connection connection = Connection::kNone;
    Choice choice;
    bool reused : 1 = false;
    bool sent : 1 = false;
    bool has_head : 1 = false;   // its response has begun; `status` stays 0 while that is previewed
    bool opened : 1 = false;     // its stream has begun, so closing the connection ends the provider's work
    bool paced : 1 = false;      // the pacer has judged its 429
    bool may_queue : 1 = false;  // see RetryState
    bool stray : 1 = false;      // no cooldown has followed its 429, so the request has to pause on its own
    bool requeued : 1 = false;
    bool repeated : 1 = false;         // the next attempt has the same target and credential
    bool resumes : 1 = false;          // the next attempt follows Fallback::Resume
    bool last_here : 1 = false;        // its response has x-should-retry: false
    bool known_betas : 1 = false;      // it is repeated with fewer betas (see NativeRoute)
    bool common_route : 1 = false;     // it is repeated on the cloud's common route
    bool route_closed : 1 = false;     // the native route would reject other requests too
    bool preview_version : 1 = false;  // it is repeated with Azure's preview version of the API
    bool calls_run : 1 = false;        // it is split into several calls, which run at the provider
  };

  // `latest` must stay valid while it is selected.
  Attempts(Context& context, Latest& latest) : context_(context), latest_(&latest) {}

  // The targets in the order of their turn, for Admission to fill. `by_account`: the request concerns objects that are
  // stored in an account, so credentials are tried in a fixed order and a failure does not lead to another provider.
  routing::Route& Plan(const model::Catalog& catalog, bool by_account) { return targets_.Plan(catalog, by_account); }
  const routing::Route& route() const { return targets_.route(); }
  const Targets& targets() const { return targets_; }
  // The client has chosen the provider's path.
  void SetClientPath() { routed_ = false; }
  // Before the first attempt.
  routing::Route& mutable_route() { return targets_.route(); }
  // Only the current target and those of its order are tried.
  void DisableFallback();

  // Begins the next attempt.
  void Start(bool stream, std::string_view asked = {}) { Begin(targets_.Pick(context_, asked), stream); }
  // The same at one of Targets::Alternatives.
  void StartAt(Choice choice, bool stream);
  // Null: the provider is no pool, or its name has not been resolved yet.
  const pool::Pool* server_pool() const { return pool::PoolOf(context_.pools.get(), *latest_->provider); }
  // Of a pool. `silent`: the server at which another attempt of the request still waits; null: there is none.
  void ChooseServer(pool::Pool::Request request, const pool::Lease* silent);
  // Returns "" unless a server of a pool was chosen.
  std::string_view server_address() const {
    return latest_->server == nullptr ? std::string_view() : latest_->server->server()->address();
  }
  // While two attempts run, all other methods concern the selected one.
  void Select(Latest& latest);
  // Notes an attempt that is not the last one.
  void LogAttempt(AttemptFailure failure);
  // Nothing was sent, so the attempt says nothing about its target. It still counts.
  void Withdraw();
  // The same, and it does not count.
  void Cancel();

  void Written() {
    ++writes_;
    latest_->sent = true;
    latest_->written = context_.now;
  }
  void WriteRefused() {
    --writes_;
    latest_->sent = false;
  }
  bool any_written() const { return writes_ > 0; }

  // `replayable` in these methods: see RetryState. True: another attempt follows, after RetryDelay().
  // A final response that is no redirect has arrived. `in_body`: the failure that the start of its body shows.
  bool OnResponse(const http::Head& head, llm::FailureClass in_body, bool replayable, bool maybe_other_account);
  // The attempt has ended without a response that can be relayed. kNone: it is nobody's fault, and is not repeated.
  // `message` is the error that the client would get, which the provider's status repeats.
  bool OnFailure(AttemptFailure failure, bool replayable, std::string_view message = {});
  // Before OnFailure. Returns a path if no connection could be made, and another node may do better.
  // Requires Context::detours.
  const detours::Path* PathAround(AttemptFailure failure) const;
  // Empty: at once, because the next attempt goes elsewhere.
  std::optional<Duration> RetryDelay();

  // True in these two: the same attempt continues on another connection.
  bool FollowRedirect(const http::Head& head, bool replayable);
  // The provider has closed a pooled connection before it responded.
  bool ReplaceStaleConnection(bool replayable);
  void Connected(bool reused) { latest_->reused = reused; }

  // A successful response has ended in another way than by OnFailure. `failure`: what its events have reported.
  // Unless it is `complete`, it might still have broken off.
  void OnEnded(AttemptFailure failure, bool complete = true);
  // The connection is gone, or goes back to the pool.
  void Disconnected() { latest_->connection = Connection::kNone; }
  // Gives up the connection, if there is one.
  void Drop(Outbox& out);

  admission::Rejection ErrorOf(AttemptFailure failure, std::string_view detail) const;
  admission::Rejection RedirectError(const http::Head& head) const;
  // Whether the client's SDK would repeat what was already repeated here, or what may be billed twice.
  bool ForbidsClientRetry(AttemptFailure failure) const;
  bool ForbidsClientRetry(const http::Head& head) const;
  // Writes the alias, the number and the duration of the attempts, and the failures that preceded the last one.
  // Returns a bit for each candidate of the route that has had an attempt.
  uint32_t Summarize(model::UsageRecord& record) const;

  int count() const { return count_; }
  int requeues() const { return requeues_; }
  Latest& latest() { return *latest_; }
  const Latest& latest() const { return *latest_; }
  // Null: the target is none of an alias.
  const model::AliasTarget* alias_target() const { return route().AliasTargetAt(targets_.current()); }
  // Of all attempts together; Never before the first.
  Instant deadline() const { return deadline_; }
  // The target of this attempt, or of the next one once that is decided.
  const routing::Candidate& target() const { return route().candidates[targets_.current()]; }
  uint8_t target_bit() const { return static_cast<uint8_t>(1U << targets_.current()); }
  // Whether a failure could lead elsewhere, so that it is worth looking for one in the body of a response.
  bool has_alternative() const {
    return routed_ && (route().count > 1 || latest_->provider->credentials.size() > 1 || latest_->provider->pool ||
                       timeouts().has_own() || timeouts().first_token_deadline() != Instant::Never());
  }
  AttemptTimeouts timeouts() const { return {latest_->provider, alias_target(), latest_->written, stream_}; }
  // Null: the target has none.
  const model::TargetDefaults* defaults() const {
    return alias_target() == nullptr || !alias_target()->defaults ? nullptr : &*alias_target()->defaults;
  }
  // Null: there is no target, or the catalog does not list its model.
  const model::Model* model() const {
    return route().count == 0 || target().model == routing::kNoModel ? nullptr
                                                                     : &targets_.catalog().models[target().model];
  }
  // Of the latest attempt; null before the first. A provider may have no credential.
  const model::Provider* provider() const { return latest_->provider; }
  const model::Credential* credential() const {
    const int8_t index = latest_->choice.credential;
    return index < 0 ? nullptr : &latest_->provider->credentials[static_cast<uint8_t>(index)];
  }
  const char* credential_id() const { return credential() == nullptr ? "" : credential()->lasting_id; }
  // Whether the breaker of the current target is closed.
  bool HasHealthyTarget() const {
    return context_.health->Breaker(health_target(), context_.now) == health::BreakerState::kClosed;
  }
  // The path and query that a redirect named; "": none did.
  std::string_view location() const { return latest_->location == nullptr ? std::string_view() : *latest_->location; }

 private:
  friend class Fallback;
  friend class Correcting;

  static constexpr uint32_t kFailureBits = 4;
  static constexpr uint32_t kFailureMask = (1U << kFailureBits) - 1;
  static_assert(routing::kCandidatesMax * kFailureBits <= 32);

  health::Target health_target() const { return targets_.At(targets_.current()); }
  void Begin(Choice choice, bool stream);
  void ReportHealth(AttemptFailure failure);
  void ReportOutlier(health::Failure kind, AttemptFailure failure);
  bool MayStay() const;
  bool ResponseAllowsRetry(const http::Head& head, AttemptFailure failure);
  bool Retry(AttemptFailure failure, bool replayable);
  RetryAction Decide(AttemptFailure failure, bool replayable, uint32_t next);
  void Follow(RetryAction action, AttemptFailure failure, uint32_t next);
  bool HasOtherServer() const;
  RetryState StateAfter(AttemptFailure failure, bool replayable, uint32_t next) const;
  void NoteFailure(AttemptFailure failure);

  Context& context_;
  Latest* latest_;
  // A target with the retries that it would have had without a fallback.
  struct Suspended {
    uint8_t target = 0;
    int charged = 0;
    bool adds_load = false;  // so the retry budget applies
    Instant due = {};
  };
  // The first failure that has led to a fallback.
  struct Cause {
    const model::Provider* provider = nullptr;
    AttemptFailure failure = AttemptFailure::kNone;
    int status = 0;
    uint32_t pause_ms = 0;
  };
  struct Log {
    std::string lines;  // for UsageRecord::earlier_attempts
    Instant ended;      // the attempt of the last line
    uint32_t target = routing::kCandidatesMax;
    pool::Servers servers = {};  // that have failed
    Instant first_failure = {};
    std::vector<Suspended> suspended = {};
    Cause cause = {};
    Instant resume_at = {};
    int uncharged = 0;  // the attempts at fallbacks since the current target was suspended
    std::vector<std::pair<uint8_t, dialect::Correction>> corrections = {};  // with the target that needs each
    uint8_t corrected = 0;  // bit mask: the targets that have had their retry with corrections
  };
  std::unique_ptr<Log> log_;  // null until an attempt is repeated
  Targets targets_;
  Instant first_start_;
  Instant deadline_ = Instant::Never();
  uint32_t failures_ = 0;  // four bits for each target: the AttemptFailure after which the request went on
  uint8_t count_ = 0;
  uint8_t writes_ = 0;
  uint8_t redirects_ = 0;
  uint8_t blamed_ = 0;  // bit mask: the targets whose breaker has counted this request
  uint8_t requeues_ = 0;
  uint8_t stays_ = 0;       // the attempts that do not count against max_retries
  bool moved_ : 1 = false;  // a failure has led to another account
  bool routed_ : 1 = true;
  bool stream_ : 1 = false;
  bool stale_replaced_ : 1 = false;  // happens once, and is no retry
};

}  // namespace aurora::exchange
