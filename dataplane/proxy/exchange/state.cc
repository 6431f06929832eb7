#include "dataplane/proxy/exchange/state.h"

#include <algorithm>
#include <utility>

#include "dataplane/proxy/admission/body_memory.h"

namespace aurora::exchange {

Ended State::Await(Phase next, steps::Question question, Then then, Outbox& out) {
  const Duration timeout = question.timeout;
  wait = std::make_unique<Wait>(Wait{{std::move(question), admission.snapshot(), context.now}, std::move(then)});
  out.ask = wait->call.Share();
  return Await(next, timeout);
}

Ended State::Offload(std::shared_ptr<steps::Job> job, std::function<Ended(Outbox& out)> then, Outbox& out) {
  constexpr Duration kOffloadTimeMax = Duration::Seconds(60);  // the jobs of one key wait for each other
  job->input = request.Share();
  auto resume = [this, job, then = std::move(then)](int status, std::string_view /*body*/, Outbox& later) -> Ended {
    if (status == 0) {
      return Unavailable("gateway_busy",
                         "This gateway could not process the body in time, because it is busy. Try again.");
    }
    job->input = nullptr;  // so that the request can be changed in place
    lane->phase = Phase::kReadBody;
    return then(later);
  };
  return Await(Phase::kOffload, {.timeout = kOffloadTimeMax, .job = std::move(job)}, std::move(resume), out);
}

void State::KeepRequest(memory::BodyBuffer Workflows::* copy) {
  if (workflows == nullptr) {
    workflows = std::make_unique<Workflows>();
  }
  (*workflows.*copy).Append(*context.buffers, request.body());
}

uint64_t State::KeptBytes() const {
  const auto bytes_of = [](const Lane& of) {
    return of.attempt && of.attempt->translation != nullptr ? of.attempt->translation->request_bytes() : 0;
  };
  return request.held_bytes() + filters.held_bytes() + (workflows == nullptr ? 0 : workflows->bytes()) +
         bytes_of(first_lane) + (second_lane == nullptr ? 0 : bytes_of(*second_lane));
}

std::optional<Ended> State::RegainMemory() {
  if (lease.bytes() == 0 || !attempts.any_written() || queued != nullptr || races()) {
    return std::nullopt;
  }
  const memory::Grant grant = lease.Regain(kRequestCopies * request.all().size(), context.now);
  if (grant == memory::Grant::kGranted) {
    return std::nullopt;
  }
  return grant == memory::Grant::kWait ? Await(Phase::kBackoff, lease.RetryAt(context.now) - context.now)
                                       : Ended(admission::NoBodyMemory(grant));
}

Rejected State::FitMemory(uint64_t bytes) {
  const uint64_t size = request.all().size();
  const uint64_t own = size + request.file_bytes() + (workflows == nullptr ? 0 : workflows->bytes());
  const uint64_t total = lane->phase == Phase::kPreview
                             ? KeptBytes() + bytes
                             : std::max(kRequestCopies * size, own + filters.held_bytes() + bytes);
  if (total <= std::max(lease.bytes(), kRequestCopies * memory::kUncountedBytes)) {
    return std::nullopt;
  }
  lease.Open(context.bodies, admission.owner());
  const memory::Grant grant = lease.Resize(total);
  return grant == memory::Grant::kGranted ? Rejected() : admission::NoBodyMemory(grant);
}

}  // namespace aurora::exchange
