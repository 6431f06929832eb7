// Limits and budgets: a request takes its part before it is sent, and pays what it really cost at the end.
#include "dataplane/base/types/charge.h"
#include "dataplane/limits/admission/words.h"
#include "dataplane/proxy/exchange/state.h"

namespace aurora::exchange {

// False: the request waits for confirmations by other nodes, or was refused.
bool Exchange::State::TakeLimits(Outbox& out) {
  constexpr Duration kLookAgain = Duration::Millis(3);
  constexpr Duration kSettleEvery = Duration::Seconds(1);
  const model::AuthKey& key = *request.secret->key;
  if (hold == nullptr) {
    hold = ctx.charges->Begin(*request.snapshot, key, steps.features.budget);
    if (hold == nullptr) {
      return true;
    }
    const routing::Candidate& first = attempt.route.candidates[attempt.current];
    const std::string_view name = routing::ModelName(catalog(), first, request.asked());
    const model::Model* known = first.model == routing::kNoModel ? nullptr : &catalog().models[first.model];
    const model::Price* price =
        model::PriceOf(catalog(), known == nullptr ? nullptr : known->facts.get(), ProviderOf(first.provider).name,
                       name, record.started_unix_us / 1'000'000);
    const bool costs = request.endpoint->reserves_estimate() && record.cached != model::Cached::kHit;
    ctx.charges->Estimate(*hold, key, known == nullptr ? 0 : known->slot, request.body_size, costs, price);
  }
  if (hold->admitted) {
    return true;
  }
  const charges::Refusal refusal = ctx.charges->Admit(*hold);
  if (refusal.limit == nullptr) {
    hold->settle_at = ctx.now + kSettleEvery;
    TellLimits();
    return true;
  }
  if (refusal.unconfirmed && ctx.charges->MayPark(*hold, ctx.now)) {
    phase = Phase::kBackoff;
    deadline = ctx.now + kLookAgain;
    return false;
  }
  record.limited = refusal.unconfirmed                                  ? model::Limited::kUnconfirmed
                   : refusal.limit->unit == model::LimitUnit::kMicroUsd ? model::Limited::kBudget
                                                                        : model::Limited::kLimit;
  TellLimits();
  const charges::RefusalText text = charges::TextOf(refusal);
  Fail({429, text.code, ctx.arena->Copy(text.message), ""}, model::Outcome::kRateLimited, out,
       ctx.arena->Copy(text.lines));
  return false;
}

void Exchange::State::TellLimits() {
  hold->lines = answer.writer.lines();
  charges::AppendLimitLines(*ctx.charges, *hold, request.dialect == model::Dialect::kAnthropic, ctx.unix_us / 1'000'000,
                            hold->lines);
  answer.writer.AddLines(hold->lines);
}

// What a stream has cost so far is known from its size alone.
void Exchange::State::SettleRunning() {
  hold->settle_at = ctx.now + Duration::Seconds(1);
  const auto answer_tokens = static_cast<int64_t>(quota::Estimate::FromBytes(record.response_bytes));
  ctx.charges->Progress(*hold, {answer_tokens, 0});
}

void Exchange::State::SettleLimits() {
  charges::Hold* const ended = std::exchange(hold, nullptr);
  const int64_t tokens = record.tokens.input + record.tokens.output;
  const bool served = record.status >= 200 && record.status < 300;
  if (tokens == 0 && served && ReportsUsage()) {
    ctx.charges->EndUnknown(ended);  // the client left early, or the provider named no usage
  } else {
    ctx.charges->End(ended, {tokens, record.cost_nano_usd}, static_cast<uint64_t>(record.tokens.output));
  }
}

}  // namespace aurora::exchange
