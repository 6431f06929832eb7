#include "dataplane/telemetry/records/shipment.h"

#include <algorithm>

#include "dataplane/telemetry/records/format.h"

namespace aurora::records {
namespace {

using ReplyKind = telemetry::Reply::Kind;

// Each step of a trial is a message. The collector must reject the record (r) every time, and accept another record
// as a witness (w) and the notice (n).
constexpr std::string_view kTrialOfInvalid = "nr";
// An error such as 500 says nothing about the record. The order is long and irregular, so that neither random errors
// nor a balancer with a dead server produce it.
constexpr std::string_view kTrialOfUnexplained = "wwrrwrwwwrrrwwrwrrwwwwrwrrwwnr";

}  // namespace

bool Shipment::SendsRecords() const {
  return trial_.empty() || trial_.front() == 'r';
}

std::span<const otlp::LogRecord> Shipment::Next() const {
  if (!SendsRecords()) {
    return {trial_.front() == 'n' ? &notice_ : &page_.records[witness_], 1};
  }

  const auto left = std::span(page_.records).subspan(next_);
  const size_t count_max = trial_.empty() ? std::min(left.size(), pace_.records_max()) : 1;
  size_t count = 0;
  for (size_t bytes = 0; count < count_max && bytes < kPageBytes; ++count) {
    bytes += left[count].body.size();
  }
  return left.first(count);
}

Shipment::Progress Shipment::OnReply(const telemetry::Reply& reply, double time_used) {
  const size_t count = Next().size();
  if (trial_.empty()) {
    pace_.OnReply(reply, count, time_used);
  }
  if (reply.kind == ReplyKind::kLater) {
    return {.failed = true};
  }

  if (reply.kind == ReplyKind::kTaken && SendsRecords()) {
    pace_.ResetBackoff();
    trial_ = {};
    accepted_ = next_;
    next_ += count;
    // OTLP does not say which records a partial success lacks, and forbids sending them again.
    const int64_t rejected = std::clamp<int64_t>(reply.rejected, 0, static_cast<int64_t>(count));
    return {.sent = static_cast<int64_t>(count) - rejected, .rejected = rejected};
  }

  if (!trial_.empty()) {
    return ContinueTrial(reply);
  }
  return count == 1 ? BeginTrial(reply) : Progress{.failed = reply.pause > Duration()};
}

Shipment::Progress Shipment::BeginTrial(const telemetry::Reply& reply) {
  notice_ = RejectionOf(page_.records[next_], node_id_);
  if (reply.bad_message) {
    trial_ = kTrialOfInvalid;
    return {};
  }

  // A record that is alone holds up no other. The witness is random, because the next records may be at fault too.
  // So is the start, or the witness could take every turn of the only server that works.
  if (const size_t size = page_.records.size(); size > 1 && !rng_.OneIn(3)) {
    witness_ = accepted_.value_or((next_ + 1 + rng_.Below(size - 1)) % size);
    trial_ = kTrialOfUnexplained;
  }
  return {.failed = true};
}

Shipment::Progress Shipment::ContinueTrial(const telemetry::Reply& reply) {
  const char step = trial_.front();
  trial_.remove_prefix(1);
  if (step == 'r') {
    if (!trial_.empty()) {
      return {.failed = true};
    }
    ++next_;
    return {.rejected = 1};
  }

  if (reply.kind != ReplyKind::kTaken) {
    trial_ = {};
    return {.failed = true};
  }
  if (step == 'w') {
    accepted_ = witness_;
    pace_.ResetBackoff();
  }
  return {};
}

}  // namespace aurora::records
