#include "dataplane/proxy/admission/reservation.h"

#include <string>
#include <utility>

#include "dataplane/limits/admission/agent_budget.h"
#include "dataplane/limits/admission/words.h"

namespace aurora::admission {

bool Reservation::Open(charges::Charges& charges, const model::Snapshot& snapshot, const model::AuthKey& key,
                       bool budgets, charges::Person person) {
  charges_ = &charges;
  hold_ = charges.Begin(snapshot, key, budgets, person);
  return held();
}

charges::Refusal Reservation::Take(Instant now) {
  hold_->settle_at = now + kGrowEvery;
  hold_->session.now = now;
  return charges_->Admit(*hold_);
}

steps::Question Reservation::AwaitHub() {
  return {.start = [this](std::function<void(int)> done) {
    charges_->AwaitVerdict(*hold_, [done = std::move(done)] { done(200); });
  }};
}

std::string_view Reservation::AppendHeaders(std::string_view headers, bool anthropic, int64_t unix_s) {
  hold_->lines = headers;
  charges::AppendLimitLines(*charges_, *hold_, anthropic, unix_s, hold_->lines);
  return hold_->lines;
}

std::string_view Reservation::WithBudget(std::string_view headers, bool shown, int64_t unix_s) {
  hold_->lines = std::string(charges::WithoutAgentBudget(headers)) +
                 (shown ? charges::AgentBudgetLines(*charges_, *hold_, unix_s) : "");
  return hold_->lines;
}

void Reservation::Grow(int64_t tokens, Instant now) {
  if (now >= hold_->settle_at) {
    hold_->settle_at = now + kGrowEvery;
    charges_->Progress(*hold_, {tokens, 0});
  }
}

void Reservation::Charge(const charges::Cost& cost, uint64_t output_tokens) {
  charges_->End(std::exchange(hold_, nullptr), cost, output_tokens);
}

void Reservation::Cancel() {
  charges_->Cancel(std::exchange(hold_, nullptr));
}

}  // namespace aurora::admission
