// Settlement: turns what was seen of a request into one usage record and one charge, however the request ends. It sees
// no HTTP messages, so any transport can use it. Source: docs/pricing.md, docs/protocols/limits.md.
// Thread: one loop. Pure. Memory: no allocation.
// Always: Settle is called at most once, and the record is final afterwards. Without it nothing is charged and the
// reservation is given back, as for a request that another node takes over.
#pragma once

#include <cstdint>

#include "dataplane/base/types/usage_record.h"
#include "dataplane/proxy/admission/admission.h"

namespace aurora::settlement {

// How a request ended.
struct Ending {
  model::Outcome outcome = model::Outcome::kSuccess;
  const model::Catalog* catalog = nullptr;  // that the request was admitted by; null: it was not admitted
  const model::Model* model = nullptr;      // of the last attempt; null: the catalog does not list it
  bool usage_expected = false;              // a successful response of this route reports its tokens
  bool usage_reported = false;
};

class Settlement {
 public:
  explicit Settlement(admission::Environment& environment) : environment_(environment) {}

  // The request has arrived.
  void Begin() {
    started_ = environment_.now;
    record_.started_unix_us = environment_.unix_us;
  }
  // Attributes the request to its caller. A request without a known key gets no usage row.
  void Attribute(const admission::Caller& caller, bool authenticated);

  // Those who handle the request write here what they see: the target, the status, tokens, sizes and errors.
  model::UsageRecord& record() { return record_; }
  const model::UsageRecord& record() const { return record_; }
  // For Admission::Reserve.
  admission::Reservation& reservation() { return reservation_; }

  // More of the response has passed.
  void Progress() {
    if (reservation_.held()) [[unlikely]] {
      reservation_.Grow(record_.response_bytes, environment_.now);
    }
  }
  void Settle(const Ending& ending);

 private:
  void Price(const Ending& ending);
  void Charge(const Ending& ending);
  bool served() const { return record_.status >= 200 && record_.status < 300; }

  admission::Environment& environment_;
  Instant started_;  // Never: settled
  admission::Reservation reservation_;
  model::UsageRecord record_;
};

}  // namespace aurora::settlement
