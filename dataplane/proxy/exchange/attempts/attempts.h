// Attempts: chooses the target and the credential of each attempt of a request, applies the retry decision
// (dataplane/proxy/exchange/attempts/retry.h), and reports every result to the circuit breakers and cooldowns.
// Source: docs/retries.md. Thread: one loop. Pure. Bounds: routing::kCandidatesMax targets.
// Always: a request counts against the breaker of a target once, however often it was tried there. Provider and
// credential point into the catalog.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "dataplane/proxy/admission/rejection.h"
#include "dataplane/proxy/exchange/attempts/retry.h"
#include "dataplane/proxy/exchange/context.h"
#include "dataplane/proxy/exchange/outbox.h"
#include "dataplane/routing/router/route.h"
#include "shared/http/message.h"

namespace aurora::exchange {

// The pause that a response asks for in its headers, else `fallback`.
Duration PauseOf(const http::Head& head, int64_t unix_us, Duration fallback);

class Attempts {
 public:
  explicit Attempts(Context& context) : context_(context) {}

  // The targets in the order of their turn, for Admission to fill. `by_account`: the request concerns objects that are
  // stored in an account, so credentials are tried in a fixed order and a failure does not lead to another provider.
  routing::Route& Plan(const model::Catalog& catalog, bool by_account) {
    catalog_ = &catalog;
    by_account_ = by_account;
    current_ = 0;
    return route_;
  }
  const routing::Route& route() const { return route_; }
  // The client has chosen the provider's path.
  void SetClientPath() { routed_ = false; }
  // Before the first attempt.
  routing::Route& mutable_route() { return route_; }
  // No target after the current one is tried.
  void DisableFallback() { route_.count = current_ + 1U; }

  // Begins the next attempt. `conversation` is the body of a conversation, which keeps its credential.
  void Start(bool stream, std::string_view conversation);
  // Nothing was sent, so the attempt says nothing about its target. It still counts.
  void Withdraw();
  // The same, and it does not count.
  void Cancel();
  // The target cannot serve this request. False: there is no other.
  bool SkipTarget();

  void Written() {
    ++writes_;
    latest_.written = context_.now;
  }
  void WriteRefused() { --writes_; }
  bool any_written() const { return writes_ > 0; }

  // `replayable` in these methods: see RetryState. True: another attempt follows, after RetryDelay().
  // A final response that is no redirect has arrived. `in_body`: the failure that the start of its body shows.
  bool OnResponse(const http::Head& head, llm::FailureClass in_body, bool replayable, bool maybe_other_account);
  // The attempt has ended without a response that can be relayed. kNone: it is nobody's fault, and is not repeated.
  bool OnFailure(AttemptFailure failure, bool replayable);
  // Empty: at once, because the next attempt goes elsewhere.
  std::optional<Duration> RetryDelay();

  // True in these two: the same attempt continues on another connection.
  bool FollowRedirect(const http::Head& head, bool replayable);
  // The provider has closed a pooled connection before it responded.
  bool ReplaceStaleConnection(bool replayable);
  void Connected(bool reused) { latest_.reused = reused; }

  // A successful response has ended in another way than by OnFailure. `failure`: what its events have reported.
  void OnEnded(AttemptFailure failure);
  // The connection is gone, or goes back to the pool.
  void Disconnected() { latest_.connection = Connection::kNone; }
  // Gives up the connection, if there is one.
  void Drop(Outbox& out);

  admission::Rejection ErrorOf(AttemptFailure failure, std::string_view detail) const;
  admission::Rejection RedirectError(const http::Head& head) const;
  // Whether the client's SDK would repeat what was already repeated here, or what may be billed twice.
  bool ForbidsClientRetry(AttemptFailure failure) const;
  bool ForbidsClientRetry(const http::Head& head) const;
  // Writes the alias, the number and the duration of the attempts, and the failures that preceded the last one.
  void Summarize(model::UsageRecord& record) const;

  int count() const { return count_; }
  // Of all attempts together; Never before the first.
  Instant deadline() const { return deadline_; }
  // The target of this attempt, or of the next one once that is decided.
  const routing::Candidate& target() const { return route_.candidates[current_]; }
  bool on_first_target() const { return current_ == 0; }
  uint8_t target_bit() const { return static_cast<uint8_t>(1U << current_); }
  // Whether a failure could lead elsewhere, so that it is worth looking for one in the body of a response.
  bool has_alternative() const {
    return routed_ && (route_.count > 1 || latest_.provider->credentials.size() > 1 || has_own_timeout());
  }
  // Whether there are targets for context overflow or content policy.
  bool has_class_fallbacks() const { return RoleAt(route_.count - 1) != model::TargetRole::kRegular; }
  bool has_own_timeout() const { return alias_target() != nullptr && alias_target()->timeout > Duration(); }
  Duration first_byte_timeout() const {
    return has_own_timeout() ? alias_target()->timeout : latest_.provider->timeouts.first_byte;
  }
  bool auto_cache() const { return route_.alias != nullptr && route_.alias->auto_cache; }
  // Null: the target has none.
  const model::TargetDefaults* defaults() const {
    return alias_target() == nullptr || !alias_target()->defaults ? nullptr : &*alias_target()->defaults;
  }
  // Null: there is no target, or the catalog does not list its model.
  const model::Model* model() const {
    return route_.count == 0 || target().model == routing::kNoModel ? nullptr : &catalog_->models[target().model];
  }
  // Of the latest attempt; null before the first. A provider may have no credential.
  const model::Provider* provider() const { return latest_.provider; }
  const model::Credential* credential() const { return latest_.credential; }
  // The path and query that a redirect named; "": none did.
  std::string_view location() const { return latest_.location == nullptr ? std::string_view() : *latest_.location; }

 private:
  enum class Connection : uint8_t { kNone, kPending, kResponding };
  static constexpr uint32_t kFailureBits = 4;
  static constexpr uint32_t kFailureMask = (1U << kFailureBits) - 1;
  static_assert(routing::kCandidatesMax * kFailureBits <= 32);

  const model::Provider& ProviderAt(uint32_t index) const {
    return catalog_->providers[route_.candidates[index].provider];
  }
  health::Target TargetAt(uint32_t index) const { return routing::TargetOf(*catalog_, route_.candidates[index]); }
  const model::AliasTarget* alias_target() const { return route_.AliasTargetAt(current_); }
  model::TargetRole RoleAt(uint32_t index) const { return route_.RoleAt(index); }
  // The index behind the last target that has the role of the current one.
  uint32_t EndOfRole() const;
  int PickHealthy(std::string_view conversation);
  int PickLeastBad(uint32_t first, uint32_t end);
  int PickAccount();
  void ReportHealth(AttemptFailure failure);
  bool ResponseAllowsRetry(const http::Head& head, AttemptFailure failure);
  bool Retry(AttemptFailure failure, bool replayable);
  void LogAttempt(AttemptFailure failure);
  uint32_t CredentialBit() const;
  bool HasOtherCredential(AttemptFailure failure) const;
  uint32_t NextTarget(AttemptFailure failure) const;

  // Each attempt gets a new one.
  struct Latest {
    const model::Provider* provider = nullptr;
    const model::Credential* credential = nullptr;
    std::unique_ptr<std::string> location;
    Instant written;
    Duration pause;       // that the provider asked for before the next attempt
    uint16_t status = 0;  // of its response
    AttemptFailure failure = AttemptFailure::kNone;
    Connection connection = Connection::kNone;
    bool reused = false;
    bool in_cooldown = false;  // the credential is used during its cooldown, because no other was ready
  };

  Context& context_;
  const model::Catalog* catalog_ = nullptr;
  Latest latest_;
  struct Log {
    std::string lines;  // for UsageRecord::earlier_attempts
    Instant ended;      // the attempt of the last line
    uint32_t target = routing::kCandidatesMax;
  };
  std::unique_ptr<Log> log_;  // null until an attempt is repeated
  routing::Route route_;
  Instant first_start_;
  Instant deadline_ = Instant::Never();
  uint32_t tried_ = 0;     // bit mask: the credentials of the current provider that failed
  uint32_t failures_ = 0;  // four bits for each target: the AttemptFailure after which the request went on
  uint8_t current_ = 0;    // index in route_
  uint8_t account_ = 0;    // with by_account_: index of the credential
  uint8_t count_ = 0;
  uint8_t writes_ = 0;
  uint8_t redirects_ = 0;
  uint8_t blamed_ = 0;  // bit mask: the targets whose breaker has counted this request
  bool by_account_ : 1 = false;
  bool routed_ : 1 = true;
  bool stream_ : 1 = false;
  bool stale_replaced_ : 1 = false;  // happens once, and is no retry
};

}  // namespace aurora::exchange
