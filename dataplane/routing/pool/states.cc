// The states of a pool's servers.
#include <algorithm>

#include "dataplane/routing/pool/servers.h"

namespace aurora::pool {
namespace {

// Tokens of running streams show that a server works through a queue. That excuses it for a while.
constexpr Duration kStreamingPause = Duration::Seconds(1);
constexpr Duration kStreamingExcuse = Duration::Seconds(10);
// Without a server that does better, only a very long silence is a hang.
constexpr Duration kSilenceOfAll = Duration::Seconds(180);

// The gap between the two factors keeps conversations from moving back and forth.
constexpr double kSlowFactor = 3;
constexpr double kStillSlowFactor = 2;

using Fastest = std::array<const Timing*, kMeasures>;

Fastest FastestOf(const Servers& servers, Instant now) {
  Fastest fastest{};
  for (const auto& server : servers) {
    for (size_t i = 0; i < kMeasures && !server->down() && !server->Overdue(now); ++i) {
      const Timing& timing = server->timing(static_cast<Measure>(i));
      if (timing.comparable() && (fastest[i] == nullptr || timing.Typical() < fastest[i]->Typical())) {
        fastest[i] = &timing;
      }
    }
  }
  return fastest;
}

bool IsSlow(const Server& server, const Fastest& fastest, bool was_slow, Instant now) {
  for (size_t i = 0; i < kMeasures; ++i) {
    const auto measure = static_cast<Measure>(i);
    const Timing& timing = server.timing(measure);
    if (fastest[i] == nullptr || !timing.IsRecent(now)) {
      continue;
    }
    const Duration noticeable = measure == Measure::kNextToken ? Duration::Millis(10) : Duration::Millis(250);
    const Duration best = fastest[i]->Typical();
    const bool is_still_slow = was_slow && timing.Typical().seconds() > kStillSlowFactor * best.seconds();
    if (timing.Typical() - best > noticeable && (is_still_slow || timing.Exceeds(*fastest[i], kSlowFactor))) {
      return true;
    }
  }
  return false;
}

}  // namespace

void Server::Failed(bool unreachable, Instant now) {
  retry_at_ = now + kRetryEvery;
  failures_ = unreachable ? kFailuresMax : std::min(failures_ + 1, kFailuresMax);
  unreachable_ = unreachable;
  if (unreachable) {
    EndSilence();  // A hung process has been stopped, and its successor starts without its record.
  }
}

void Server::EndSilence() {
  silence_.End();
  probes_ = 0;
  hung_ = false;
}

void Server::NoteWait(bool abandoned) {
  const double share = abandoned_share_;
  abandoned_share_ = share + ((abandoned ? 1 : 0) - share) / 24;
  abandoned_in_a_row_ = abandoned ? std::min(abandoned_in_a_row_ + 1, 1000) : 0;
}

bool Server::Overdue(Instant now) const {
  const Instant due = silence_.DueOf(2);
  if (now < due) {
    return false;
  }
  return now >= due + kStreamingExcuse || now >= next_token_at_.load() + kStreamingPause;
}

State Server::state() const {
  if (hung_) {
    return State::kHung;
  }
  if (down()) {
    return unreachable_ ? State::kUnreachable : State::kFailing;
  }
  if (slow_) {
    return State::kSlow;
  }
  return busy_ ? State::kBusy : State::kHealthy;
}

std::string Server::Reason(Instant now) const {
  const Duration silence = now - std::min(silent_since_.load(), now);
  std::string silent = "its requests have had no first token for " + std::to_string(silence.millis() / 1000) + " s";
  switch (state()) {
    case State::kHealthy:
      break;
    case State::kBusy:
      return silent + ", which a long prompt or a queue may explain";
    case State::kSlow:
      return "it takes several times as long as the fastest server";
    case State::kFailing:
      return "at least " + std::to_string(kFailuresMax) + " requests in a row have failed";
    case State::kUnreachable:
      return "it accepts no connections";
    case State::kHung:
      return silent;
  }
  return "";
}

Duration Server::TypicalFirstToken() const {
  for (const Measure measure : {Measure::kStream, Measure::kWholeResponse, Measure::kOtherOperation}) {
    if (timing(measure).known()) {
      return timing(measure).Typical();
    }
  }
  return {};
}

// Requires that the server is overdue.
bool Pool::IsHung(const Server& server, Instant latest_first_token, Instant now) {
  const Instant excused = std::max(server.excused_until_.load(), server.next_token_at_.load() + kStreamingExcuse);
  if (now < excused) {
    return false;
  }

  // The probe shows that it is not merely idle after two clients have given up.
  const bool has_missed_probe =
      server.probes_ > 1 || (server.probes_ == 1 && latest_first_token > server.probed_at_.load());
  return has_missed_probe || now >= server.silence_.DueOf(Silence::kKept) + kSilenceOfAll;
}

void Pool::Review(Instant now) const {
  Instant latest_first_token;
  bool any_fit = false;
  for (const auto& server : servers) {
    latest_first_token = std::max(latest_first_token, server->first_token_at_.load());
    any_fit = any_fit || (!server->down() && !server->Overdue(now));
  }

  const Fastest fastest = FastestOf(servers, now);
  for (const auto& server : servers) {
    const bool overdue = server->Overdue(now);
    server->busy_ = overdue;
    server->left_out_ = overdue && any_fit;
    server->hung_ = overdue && (server->hung_ || IsHung(*server, latest_first_token, now));
    server->slow_ = IsSlow(*server, fastest, server->slow_, now);
  }
}

}  // namespace aurora::pool
