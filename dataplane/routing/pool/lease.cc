// When a request should have its first token, what its response shows about the server, and when it leaves a silent
// one.
#include <algorithm>
#include <cmath>
#include <utility>

#include "dataplane/routing/pool/servers.h"

namespace aurora::pool {
namespace {

constexpr Duration kPatienceMin = Duration::Millis(500);
constexpr Duration kPatienceWithoutSamples = Duration::Seconds(30);
constexpr double kShortPrompt = 256;  // tokens; any shorter one takes about as long
// Even a fast server needs this much for each token of a prompt that is not in its cache, and a slow one that much.
constexpr Duration kFastPrefill = Duration::Micros(100);
constexpr Duration kSlowPrefill = Duration::Millis(2);
constexpr Duration kPrefillMax = Duration::Seconds(120);
// A whole response shows nothing until its last token, and a slow server needs this much for each.
constexpr Duration kSlowToken = Duration::Millis(50);
constexpr int64_t kLongOutput = 4096;  // tokens; it stands for any higher limit, and for none
constexpr Duration kExcusedMin = Duration::Seconds(10);
// A few requests wait this long, because a server that is only slow would never be seen to respond otherwise.
constexpr Duration kLongWait = Duration::Seconds(5);
constexpr int kProbesPerLongWait = 4;
constexpr uint64_t kTokensToMeasure = 16;

void RaiseTo(std::atomic<Instant>& kept, Instant value) {
  if (kept.load() < value) {
    kept = value;
  }
}

void AddLogarithm(std::atomic<double>& mean, int64_t sample, int remembered) {
  const double logarithm = std::log(static_cast<double>(sample));
  const double before = mean;
  mean = before == 0 ? logarithm : before + (logarithm - before) / remembered;
}

}  // namespace

Lease::Lease(std::shared_ptr<Server> server, int64_t load, int probe, Instant now)
    : server_(std::move(server)), load_(load), probe_(probe) {
  ++server_->requests_;
  server_->load_ += load_;
  server_->retry_at_ = now + Server::kRetryEvery;
}

Lease::~Lease() {
  Retract();
  --server_->requests_;
  server_->load_ -= load_;
}

void Lease::OnSent(const Pool& pool, Measure measure, int64_t prompt_tokens, int64_t output_max, Instant now) {
  Retract();  // It is written again after a redirect, or on a fresh connection.
  measure_ = measure;
  prompt_tokens_ = std::max<int64_t>(prompt_tokens, 1);
  output_max_ = output_max > 0 ? std::min(output_max, kLongOutput) : kLongOutput;
  sent_ = now;
  if (server_->silence_.DueOf(1) == Instant::Never()) {
    server_->silent_since_ = now;
  }
  Expect(pool, now);
}

// The further time for a whole response that may be much longer than the pool's usual ones.
Duration Lease::TimeToGenerate(const Pool& pool, Duration usual_limit) const {
  // A silent server still has the mean of earlier traffic.
  double log_usual = 0;
  Instant latest;
  for (const auto& server : pool.servers) {
    if (server->log_output_max_ > 0 && server->first_token_at_.load() > latest) {
      latest = server->first_token_at_;
      log_usual = server->log_output_max_;
    }
  }
  const double length = static_cast<double>(output_max_) / std::exp(log_usual);
  if (measure_ != Measure::kWholeResponse || length < 2) {
    return {};
  }
  const auto in_proportion = Duration::Micros(static_cast<int64_t>(static_cast<double>(usual_limit.micros()) * length));
  return std::min(in_proportion, kSlowToken * output_max_);
}

void Lease::Expect(const Pool& pool, Instant now) {
  const Timing* fastest = nullptr;
  double log_prompt = 0;
  for (const auto& server : pool.servers) {
    const Timing& timing = server->timing(measure_);
    if (timing.known() && (fastest == nullptr || timing.Typical() < fastest->Typical())) {
      fastest = &timing;
    }
    log_prompt = std::max(log_prompt, server->log_prompt_.load());
    if (server != server_) {
      abandoned_elsewhere_ = std::min(abandoned_elsewhere_, server->abandoned_share_.load());
    }
  }
  guessed_ = fastest == nullptr;
  usual_ = guessed_ ? kLongWait : fastest->Typical();

  // A server that has always been slower is measured against itself, and a long prompt gets time in proportion.
  const Timing& own = server_->timing(measure_);
  const Duration limit = guessed_ ? kPatienceWithoutSamples : std::max({kPatienceMin, fastest->Limit(), own.Limit()});
  const double length = static_cast<double>(prompt_tokens_) / std::max(std::exp(log_prompt), kShortPrompt);
  const Duration prefill = std::min(kSlowPrefill * prompt_tokens_, kPrefillMax);
  const auto in_proportion = Duration::Micros(static_cast<int64_t>(static_cast<double>(limit.micros()) * length));
  const Duration patience = std::max({limit, std::min(in_proportion, limit + prefill), kFastPrefill * prompt_tokens_});
  long_prompt_ = length > 4;
  const Duration generation = guessed_ ? Duration() : TimeToGenerate(pool, limit);
  due_ = sent_ + patience + generation;
  excused_until_ = sent_ + std::max(kExcusedMin, limit * 4) + prefill + generation;

  // The client of a probe should hardly notice it, so most probes get only a head start on the other server.
  // A few wait longer, so that a server is also taken back if it has become slower.
  move_at_ = due_;
  if (probe_ > 0) {
    const Duration head_start = kPatienceMin + std::max(own.Typical() - usual_, Duration());
    move_at_ = sent_ + (probe_ % kProbesPerLongWait == 0 ? std::max(kLongWait, patience * 2) : head_start);
  }

  // Later requests must not postpone the verdict for ever.
  if (!server_->Overdue(now)) {
    RaiseTo(server_->excused_until_, excused_until_);
  }
  server_->silence_.Add(due_);
  phase_ = Phase::kWaiting;
}

void Lease::Retract() {
  if (waiting()) {
    server_->silence_.Remove(due_);
    DropExcuse();
    phase_ = Phase::kEnded;
  }
}

void Lease::DropExcuse() {
  Instant own = excused_until_;
  server_->excused_until_.compare_exchange_strong(own, Instant());
}

void Lease::OnFirstToken(Instant now) {
  if (!waiting()) {
    return;
  }
  phase_ = Phase::kResponding;
  first_token_at_ = now;
  Server& server = *server_;
  server.EndSilence();
  server.NoteWait(/*abandoned=*/false);
  server.first_token_at_ = now;
  RaiseTo(server.served_through_, sent_);
  DropExcuse();

  AddLogarithm(server.log_prompt_, prompt_tokens_, 16);
  if (measure_ == Measure::kWholeResponse) {
    AddLogarithm(server.log_output_max_, output_max_, 6);
  }
  if (!long_prompt_) {
    // A server that resumes after a hang responds to very old requests, which say nothing about the next ones.
    server.timings_[static_cast<size_t>(measure_)].Add(std::min(now - sent_, (due_ - sent_) * 8), now);
  }
}

void Lease::OnProgress(uint64_t output_tokens, Instant now) {
  if (phase_ != Phase::kResponding || output_tokens <= output_tokens_) {
    return;
  }
  output_tokens_ = output_tokens;
  last_token_at_ = now;

  // All loops share this word, so it is not written for each token.
  if (now - server_->next_token_at_.load() > Duration::Millis(100)) {
    server_->next_token_at_ = now;
  }
}

void Lease::OnComplete() {
  if (phase_ == Phase::kResponding && measure_ == Measure::kStream && output_tokens_ >= kTokensToMeasure) {
    const Duration each = (last_token_at_ - first_token_at_) / static_cast<int64_t>(output_tokens_);
    server_->timings_[static_cast<size_t>(Measure::kNextToken)].Add(each, last_token_at_);
  }
  OnError();
}

void Lease::OnError() {
  Retract();
  phase_ = Phase::kEnded;
}

void Lease::OnAbandoned(Instant now) {
  if (waiting() && probe_ == 0 && now < due_) {
    // Editors cancel requests all the time, so that counts only if it happens too often in a row to be chance.
    constexpr double kChanceMax = 1e-5;
    const bool has_waited = now - sent_ >= usual_;
    if (has_waited) {
      server_->NoteWait(/*abandoned=*/true);
    }
    if (!has_waited || std::pow(abandoned_elsewhere_, server_->abandoned_in_a_row_.load()) > kChanceMax) {
      Retract();
    }
  }
  if (guessed_) {
    DropExcuse();
  }
  phase_ = Phase::kEnded;
}

Instant Lease::NextCheck(Instant now) const {
  if (now < move_at_ && !guessed_) {
    return move_at_;
  }
  return now + std::clamp((now - sent_) / 8, Duration::Millis(250), Duration::Seconds(2));
}

bool Lease::ShouldMove(const Pool& pool, Instant now) {
  const auto has_samples = [this](const auto& server) { return server->timing(measure_).known(); };
  if (guessed_ && waiting() && std::ranges::any_of(pool.servers, has_samples)) {
    Retract();
    Expect(pool, now);
  }
  if (!waiting() || now < move_at_) {
    return false;
  }

  const Server& own = *server_;
  if (own.Overdue(now) || own.down()) {
    const bool is_first = probe_ == 0 && !own.down() && due_ == own.silence_.DueOf(1);
    if (is_first && now < sent_ + kLongWait) {
      return false;
    }
  } else {
    // A single overdue request is no evidence against its server, so it waits nearly as long as it could be excused.
    const bool has_worked = std::max(own.first_token_at_.load(), own.next_token_at_.load()) > due_;
    if (has_worked || now < excused_until_ - kLongWait) {
      return false;
    }
  }

  // While all servers are slow, a second attempt would only add load.
  return std::ranges::any_of(pool.servers, [&](const auto& other) {
    const bool is_fit = other != server_ && !other->down() && !other->Overdue(now);
    return is_fit && (probe_ > 0 || other->served_through_.load() > sent_ || other->requests() == 0);
  });
}

}  // namespace aurora::pool
