// What a body that is not small needs: its part of the budget for bodies in flight, and other threads.
#include <algorithm>
#include <utility>

#include "dataplane/http/routes/cloud_modes.h"
#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/stages.h"
#include "dataplane/proxy/exchange/tools.h"

namespace aurora::exchange {
namespace {

// Up to these sizes the work takes a few milliseconds at worst, and much less than a change of threads as a rule.
constexpr uint64_t kDecompressInputMax = uint64_t{64} << 10;
constexpr uint64_t kDecompressOutputMax = uint64_t{256} << 10;
constexpr uint64_t kScanBytesMax = uint64_t{1} << 20;

}  // namespace

// Afterwards the phase says whether the request waits.
Ended Intake::AwaitMemory(Outbox& out) {
  const uint64_t bytes = s_.request.expected_bytes();
  if (s_.lane->phase != Phase::kAwaitMemory && !memory::NeedsLease(s_.context.bodies, s_.admission.owner(), bytes)) {
    return {};
  }
  s_.lease.Open(s_.context.bodies, s_.admission.owner());
  const memory::Grant grant = s_.lease.Request(State::kRequestCopies * bytes, s_.context.now);
  if (grant == memory::Grant::kWait) {
    s_.lane->phase = Phase::kAwaitMemory;
    s_.lane->deadline = s_.lease.RetryAt(s_.context.now);
    out.pause_client = !s_.request.ended();
  } else if (grant != memory::Grant::kGranted) {
    return admission::NoMemoryToBegin(grant);
  } else if (std::exchange(s_.lane->phase, Phase::kReadBody) == Phase::kAwaitMemory) {
    out.resume_client = true;
  }
  return {};
}

Ended Intake::ContinueBody(Outbox& out) {
  if (Ended ended = AwaitMemory(out); ended || s_.lane->phase == Phase::kAwaitMemory) {
    return ended;
  }
  if (s_.request.ended()) {
    if (routes::IsCloudMode(s_.request.route()) && !s_.request.needs_decompression()) [[unlikely]] {
      return UnwrapCloudRequest(out);
    }
    if (s_.request.route().handling == routes::Handling::kAccount && !s_.request.needs_decompression()) {
      return ChooseAccount(out);
    }
    return s_.request.needs_decompression()
               ? Decompress(out)
               : Scan([&s = s_](Outbox& later) { return Intake(s).RouteAndFilter(later); }, out);
  }
  s_.request.Reserve();
  s_.lane->deadline = s_.request.BodyDeadline();
  if (s_.request.TakeContinue()) {
    ClientResponse::Continue(out);
  }
  return {};
}

Ended Intake::Decompress(Outbox& out) {
  const bool offloads = s_.context.options.offloads;
  const uint64_t body_max = s_.context.options.body_bytes_max;
  const uint64_t here_max = offloads ? std::min(body_max, kDecompressOutputMax) : body_max;
  const auto take = [&s = s_](DecompressJob& job, Outbox& later) {
    const Rejected rejected = s.request.EndDecompression(job);
    return rejected ? Ended(rejected) : Intake(s).ContinueBody(later);
  };
  if (!offloads || (s_.request.body().size() <= kDecompressInputMax && s_.request.expected_bytes() <= here_max)) {
    const std::shared_ptr<DecompressJob> job = s_.request.BeginDecompression(here_max);
    job->Run();
    if (job->result() != http::Decompressed::kStopped || here_max == body_max) {
      return take(*job, out);
    }
  }
  const std::shared_ptr<DecompressJob> job = s_.request.BeginDecompression(body_max);
  return s_.Offload(job, [take, job](Outbox& later) { return take(*job, later); }, out);
}

// `then` scans the body. For a large one it finds the result of a job in Tools::scanned.
Ended Intake::Scan(std::function<Ended(Outbox&)> then, Outbox& out) {
  if (!s_.context.options.offloads || s_.request.form() || s_.request.body().size() <= kScanBytesMax) {
    return then(out);
  }
  const auto job = std::make_shared<ScanJob>(s_.request.body());
  const auto take = [&s = s_, job, then = std::move(then)](Outbox& later) {
    s.context.tools->scanned = &job->scan();
    s.request.SetScanned(std::move(job->other_models), job->prompt_bytes);
    const Ended ended = then(later);
    s.context.tools->scanned = nullptr;
    return ended;
  };
  return s_.Offload(job, take, out);
}

}  // namespace aurora::exchange
