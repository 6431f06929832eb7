// Pool: the servers behind one provider's host name, each with its own load and health.
// Source: docs/reference/pools.md; consistent hashing with bounded loads (Mirrokni, Thorup and
// Zadimoghaddam, 2018). Thread: a Pool is immutable, and all loops share its servers without a lock. Units: load is
// estimated tokens. A response that is no stream has its first token when it arrives.
// Always: a server that has left its pool lives until its last request has ended. A server is avoided only in favour of
// a better one, so a request always gets a server.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/types.h"
#include "dataplane/routing/pool/silence.h"
#include "dataplane/routing/pool/timing.h"
#include "shared/base/rng.h"

namespace aurora::pool {

// From the best to the worst. kBusy: its requests are overdue, but a long prompt may explain that.
enum class State : uint8_t { kHealthy, kBusy, kSlow, kFailing, kUnreachable, kHung };
inline constexpr auto kStateNames =
    std::to_array<std::string_view>({"healthy", "busy", "slow", "failing", "unreachable", "hung"});

// The times that are compared between servers: until a first token, and from one token of a stream to the next.
enum class Measure : uint8_t { kStream, kWholeResponse, kOtherOperation, kNextToken };
inline constexpr size_t kMeasures = 4;

class Server {
 public:
  explicit Server(std::string address) : address_(std::move(address)) {}

  // `unreachable`: it takes no connection, so one failure is proof enough.
  void Failed(bool unreachable, Instant now);
  void Succeeded() { failures_ = 0; }
  int failures() const { return failures_; }
  bool down() const { return failures_ >= kFailuresMax; }
  // It works, or another try is due.
  bool Usable(Instant now) const { return !down() || now >= retry_at_.load(); }
  // Two requests are late for their first token, and it has given none since they were sent.
  bool Overdue(Instant now) const;

  // These two follow Pool::Review.
  State state() const;
  // Why it is not healthy, in a sentence without its subject and period; "": it is.
  std::string Reason(Instant now) const;

  const std::string& address() const { return address_; }
  int64_t requests() const { return requests_; }
  int64_t load() const { return load_; }
  const Timing& timing(Measure measure) const { return timings_[static_cast<size_t>(measure)]; }
  // Of its streams, or else of other requests. Zero: unknown.
  Duration TypicalFirstToken() const;

 private:
  friend class Lease;
  friend struct Pool;
  static constexpr int kFailuresMax = 3;  // in a row
  static constexpr Duration kRetryEvery = Duration::Seconds(5);

  void EndSilence();
  void NoteWait(bool abandoned);

  const std::string address_;
  std::atomic<int64_t> requests_{0};
  std::atomic<int64_t> load_{0};
  std::atomic<int> failures_{0};
  std::atomic<bool> unreachable_{false};  // at its latest failure
  std::atomic<Instant> retry_at_{Instant()};

  std::array<Timing, kMeasures> timings_;
  std::atomic<double> log_prompt_{0};               // the mean logarithm of its recent prompts' tokens
  std::atomic<double> log_output_max_{0};           // the same of the token limits of its whole responses
  std::atomic<Instant> first_token_at_{Instant()};  // the latest one
  std::atomic<Instant> next_token_at_{Instant()};   // the latest one of any stream
  std::atomic<Instant> served_through_{Instant()};  // when the newest request with a first token was sent
  std::atomic<double> abandoned_share_{0.5};  // of its recent requests, whose clients gave up before they were due
  std::atomic<int> abandoned_in_a_row_{0};
  Silence silence_;
  std::atomic<Instant> silent_since_{Instant::Never()};
  std::atomic<Instant> excused_until_{Instant()};  // a long request may keep it silent until then
  std::atomic<int> probes_{0};                     // during this silence
  std::atomic<Instant> probed_at_{Instant()};
  std::atomic<int> passed_over_{0};  // the requests of the pool since its last probe

  // The results of Pool::Review.
  std::atomic<bool> busy_{false};
  std::atomic<bool> hung_{false};
  std::atomic<bool> slow_{false};
  std::atomic<bool> left_out_{false};  // It is overdue, and another server is not.
};

using Servers = std::vector<std::shared_ptr<Server>>;
struct Pool;

// Counts one request at a server, and records what it shows about that server.
class Lease {
 public:
  // `probe`: its number, if the server gets the request only as a test; otherwise 0.
  Lease(std::shared_ptr<Server> server, int64_t load, int probe, Instant now);
  ~Lease();
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;

  // The request has been written, and needs the model. Without this call, the following ones do nothing.
  // `output_max` is the client's limit; 0: it has set none.
  void OnSent(const Pool& pool, Measure measure, int64_t prompt_tokens, int64_t output_max, Instant now);
  void OnFirstToken(Instant now);
  // A stream has had `output_tokens` so far.
  void OnProgress(uint64_t output_tokens, Instant now);
  void OnComplete();
  // An error has come instead of a token.
  void OnError();
  // The wait has ended without a response: by a timeout, for another server, or because the client has left.
  void OnAbandoned(Instant now);

  bool waiting() const { return phase_ == Phase::kWaiting; }
  // Returns true if the request should also be sent to another server. Call it at NextCheck() while waiting().
  bool ShouldMove(const Pool& pool, Instant now);
  Instant NextCheck(Instant now) const;

  const std::shared_ptr<Server>& server() const { return server_; }

 private:
  enum class Phase : uint8_t { kUnsent, kWaiting, kResponding, kEnded };

  void Expect(const Pool& pool, Instant now);
  Duration TimeToGenerate(const Pool& pool, Duration usual_limit) const;
  void Retract();
  void DropExcuse();

  const std::shared_ptr<Server> server_;
  const int64_t load_;
  const int probe_;
  Phase phase_ = Phase::kUnsent;
  Measure measure_ = Measure::kStream;
  bool guessed_ = false;      // No server had responded to such a request when `due_` was set.
  bool long_prompt_ = false;  // Its time says little about the server's speed.
  int64_t prompt_tokens_ = 0;
  int64_t output_max_ = 0;
  uint64_t output_tokens_ = 0;
  double abandoned_elsewhere_ = 1;  // the lowest share among the other servers
  Duration usual_;                  // at the fastest server
  Instant sent_;
  Instant due_;
  Instant excused_until_;
  Instant move_at_;  // the earliest time
  Instant first_token_at_;
  Instant last_token_at_;
};

struct Pool {
  struct Request {
    uint64_t conversation = 0;  // 0: none
    int64_t load = 1;
    uint32_t concurrency = 0;  // of each server; 0: no limit
    std::span<const std::shared_ptr<Server>> tried = {};
    // Whether it can go on at another server if it gets no response. It is asked only when a probe is due.
    std::function<bool()> may_move = nullptr;
    bool needs_model = true;  // Otherwise its response does not show that a server works.
  };

  // The same pool with other addresses. Those that stay keep their load and health.
  Pool WithAddresses(std::vector<std::string> addresses) const;
  // If no server is fit, it takes one that is full, has been tried, is silent or is down. Requires a server.
  std::unique_ptr<Lease> Choose(const Request& request, Instant now, Rng& rng) const;
  // How many servers are neither down, nor left out for their silence, nor among `tried`.
  size_t Working(std::span<const std::shared_ptr<Server>> tried = {}) const;
  // Compares the servers, and sets their states. One thread calls it several times a second.
  void Review(Instant now) const;

  std::string provider;
  std::string host;
  Servers servers = {};

 private:
  std::unique_ptr<Lease> TakeProbe(const Request& request, Instant now) const;
  static bool IsHung(const Server& server, Instant latest_first_token, Instant now);
};

using Pools = std::map<model::Slot, Pool>;  // by provider

// Null: the provider is no pool, or its name has not been resolved yet.
const Pool* PoolOf(const Pools* pools, const model::Provider& provider);

}  // namespace aurora::pool
