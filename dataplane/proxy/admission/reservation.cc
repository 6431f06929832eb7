#include "dataplane/proxy/admission/reservation.h"

#include <utility>

#include "dataplane/limits/admission/words.h"

namespace aurora::admission {

std::string_view Reservation::AppendHeaders(std::string_view headers, bool anthropic, int64_t unix_s) {
  hold_->lines = headers;
  charges::AppendLimitLines(*charges_, *hold_, anthropic, unix_s, hold_->lines);
  return hold_->lines;
}

void Reservation::Grow(uint64_t response_bytes, Instant now) {
  if (now >= hold_->settle_at) {
    hold_->settle_at = now + kGrowEvery;
    charges_->Progress(*hold_, {static_cast<int64_t>(quota::Estimate::FromBytes(response_bytes)), 0});
  }
}

void Reservation::Charge(const charges::Cost& cost, uint64_t output_tokens) {
  charges_->End(std::exchange(hold_, nullptr), cost, output_tokens);
}

void Reservation::ChargeEstimate() {
  charges_->EndUnknown(std::exchange(hold_, nullptr));
}

}  // namespace aurora::admission
