// Simulation: clients and three servers around a pool::Pool, in simulated time. It calls a Lease as an exchange does.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "dataplane/routing/pool/servers.h"

namespace aurora::pool {

class Simulation {
 public:
  struct Traffic {
    double per_second = 10;
    Measure measure = Measure::kStream;
    bool conversations = true;
    Duration usual = Duration::Millis(200);  // until the first token
    double spread = 0.3;                     // the standard deviation of its logarithm
    Duration client_timeout = Duration::Seconds(600);
    bool may_move = true;
    int64_t prompt_tokens = 100;
    int64_t output_max = 0;
  };
  struct Replica {
    bool hung = false;  // It never responds to what it gets meanwhile, or has not responded to yet.
    double slowdown = 1;
    Duration each_token = Duration::Millis(5);
    Instant blocked_until;  // by a prefill
    int requests = 0;       // first attempts
    State worst = State::kHealthy;
  };
  struct Counts {
    int requests = 0;
    int at_hung = 0;  // A hung server has had them, even if their clients hardly noticed.
    int failed = 0;
    int moved = 0;
  };

  Simulation(const Traffic& of_clients, uint64_t seed) : traffic(of_clients), rng_(seed) {}

  void Run(int seconds) {
    for (const Instant end = now + Duration::Seconds(seconds); now < end; now = now + kStep) {
      for (; static_cast<double>(now.micros()) >= next_us_;
           next_us_ -= 1e6 * std::log(Uniform()) / traffic.per_second) {
        Send(traffic.prompt_tokens, std::nullopt);
      }
      running_.remove_if([this](Request& request) { return Step(request); });
      if (now.micros() % kReviewEveryUs != 0) {
        continue;
      }
      pool.Review(now);
      for (size_t i = 0; i < replicas.size(); ++i) {
        replicas[i].worst = std::max(replicas[i].worst, StateOf(i));
      }
    }
  }

  // Returns the replica that got the request. With `blocks`, its other requests wait for the prefill.
  size_t SendLongPrompt(int64_t tokens, Duration prefill, bool blocks) {
    const size_t index = Send(tokens, prefill);
    if (blocks) {
      replicas[index].blocked_until = now + prefill;
    }
    return index;
  }

  void ResetCounts() {
    counts = {};
    for (Replica& replica : replicas) {
      replica.requests = 0;
      replica.worst = State::kHealthy;
    }
  }
  State StateOf(size_t replica) const { return pool.servers[replica]->state(); }
  double ShareOf(size_t replica) const { return static_cast<double>(replicas[replica].requests) / counts.requests; }

  Traffic traffic;
  const Pool pool = Pool{"p", "host"}.WithAddresses({"0", "1", "2"});
  std::array<Replica, 3> replicas;
  Counts counts;
  Instant now = Instant::FromMicros(kStartUs);

 private:
  static constexpr Duration kStep = Duration::Millis(20);
  static constexpr int64_t kStartUs = 1'000'000'000;
  static constexpr int64_t kReviewEveryUs = 200'000;
  static constexpr int64_t kOutputTokens = 40;

  struct Attempt {
    std::unique_ptr<Lease> lease;
    size_t replica = 0;
    Instant first_token;
    bool lost = false;
  };
  struct Request {
    uint64_t conversation = 0;
    int64_t tokens = 0;
    Duration work;
    Instant gives_up;
    Instant check = Instant::Never();
    bool met_hung = false;
    bool responding = false;
    std::list<Attempt> attempts = {};
  };

  double Uniform() { return static_cast<double>(rng_.Below(1'000'000) + 1) / 1e6; }

  void Begin(Request& request, const Servers& tried) {
    const Pool::Request wanted{
        .conversation = request.conversation, .load = request.tokens + 256, .tried = tried, .may_move = [this] {
          return traffic.may_move;
        }};
    Attempt& attempt = request.attempts.emplace_back(pool.Choose(wanted, now, rng_));
    attempt.replica = static_cast<size_t>(attempt.lease->server()->address().front() - '0');
    const Replica& replica = replicas[attempt.replica];
    const auto work = static_cast<int64_t>(static_cast<double>(request.work.micros()) * replica.slowdown);
    attempt.first_token = std::max(now, replica.blocked_until) + Duration::Micros(work);
    attempt.lease->OnSent(pool, traffic.measure, request.tokens, traffic.output_max, now);
  }

  size_t Send(int64_t tokens, std::optional<Duration> work) {
    const double normal = std::sqrt(-2 * std::log(Uniform())) * std::cos(6.2831853 * Uniform());
    const auto usual = static_cast<int64_t>(1e6 * traffic.usual.seconds() * std::exp(traffic.spread * normal));
    Request& request = running_.emplace_back(traffic.conversations ? rng_.Next() : 0, tokens,
                                             work.value_or(Duration::Micros(usual)), now + traffic.client_timeout);
    Begin(request, {});
    request.check = request.attempts.front().lease->NextCheck(now);
    ++counts.requests;
    ++replicas[request.attempts.front().replica].requests;
    return request.attempts.front().replica;
  }

  // These return true when the request has ended.
  bool Step(Request& request) {
    if (request.responding) {
      return Stream(request.attempts.front());
    }
    for (Attempt& attempt : request.attempts) {
      attempt.lost = attempt.lost || replicas[attempt.replica].hung;
      counts.at_hung += attempt.lost && !std::exchange(request.met_hung, true) ? 1 : 0;
      if (!attempt.lost && now >= attempt.first_token) {
        Win(request, attempt);
        return false;
      }
    }
    if (now >= request.gives_up) {
      ++counts.failed;
      for (const Attempt& attempt : request.attempts) {
        attempt.lease->OnAbandoned(now);
      }
      return true;
    }
    if (Lease& lease = *request.attempts.front().lease; now >= request.check) {
      const bool moves = lease.ShouldMove(pool, now);
      request.check = moves ? Instant::Never() : lease.NextCheck(now);
      if (moves && traffic.may_move) {
        ++counts.moved;
        Begin(request, {lease.server()});
      }
    }
    return false;
  }

  void Win(Request& request, Attempt& winner) {
    request.responding = true;
    request.attempts.remove_if([&](const Attempt& other) {
      if (&other != &winner) {
        other.lease->OnAbandoned(now);
      }
      return &other != &winner;
    });
    winner.lease->OnFirstToken(now);
  }

  bool Stream(const Attempt& attempt) {
    const Replica& replica = replicas[attempt.replica];
    const int64_t tokens = (now - attempt.first_token).micros() / replica.each_token.micros();
    if (!replica.hung && now >= replica.blocked_until) {
      attempt.lease->OnProgress(static_cast<uint64_t>(std::min(tokens, kOutputTokens)), now);
    }
    if (tokens < kOutputTokens && traffic.measure == Measure::kStream) {
      return false;
    }
    attempt.lease->OnComplete();
    return true;
  }

  Rng rng_;
  double next_us_ = kStartUs;
  std::list<Request> running_;
};

}  // namespace aurora::pool
