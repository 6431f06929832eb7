// What a body that is not small needs: its part of the budget for bodies in flight, and other threads.
#include <algorithm>
#include <utility>

#include "dataplane/proxy/admission/body_memory.h"
#include "dataplane/proxy/exchange/coordinator.h"
#include "dataplane/proxy/exchange/request/body_jobs.h"
#include "dataplane/proxy/exchange/tools.h"

namespace aurora::exchange {
namespace {

// A request exists as it was received, as a filter or a translation has changed it, and in the socket's write queue.
constexpr uint64_t kRequestCopies = 3;
// A response that filters read whole is also copied for them.
constexpr uint64_t kResponseCopies = 4;

// Up to these sizes the work takes a few milliseconds at worst, and much less than a change of threads as a rule.
constexpr uint64_t kDecompressInputMax = uint64_t{64} << 10;
constexpr uint64_t kDecompressOutputMax = uint64_t{256} << 10;
constexpr uint64_t kScanBytesMax = uint64_t{1} << 20;
constexpr uint64_t kTranslateBytesMax = uint64_t{64} << 10;

// The jobs of one key wait for each other.
constexpr Duration kOffloadTimeMax = Duration::Seconds(60);

}  // namespace

// False: the request waits, or has been rejected.
bool Exchange::Coordinator::AwaitMemory(Outbox& out) {
  const uint64_t bytes = request_.expected_bytes();
  if (bytes <= memory::kUncountedBytes) {
    return true;
  }
  lease_.Open(context_.bodies, admission::ShareOf(admission_.key_hash()));
  const memory::Grant grant = lease_.Request(kRequestCopies * bytes, context_.now);
  if (grant == memory::Grant::kWait) {
    phase_ = Phase::kAwaitMemory;
    deadline_ = lease_.RetryAt(context_.now);
    out.pause_client = !request_.ended();
  } else if (grant != memory::Grant::kGranted) {
    Reject(admission::NoBodyMemory(grant), out);
  } else if (std::exchange(phase_, Phase::kReadBody) == Phase::kAwaitMemory) {
    out.resume_client = true;
  }
  return grant == memory::Grant::kGranted;
}

// The request has grown, and `bytes` exist besides it. False: it has been rejected.
bool Exchange::Coordinator::FitMemory(uint64_t bytes, Outbox& out) {
  const uint64_t request = request_.all().size();
  const uint64_t own = request + request_.file_bytes() + (workflows_ == nullptr ? 0 : workflows_->body.size());
  const uint64_t total = std::max(kRequestCopies * request, own + filters_.held_bytes() + bytes);
  if (total <= std::max(lease_.bytes(), kRequestCopies * memory::kUncountedBytes)) {
    return true;
  }
  lease_.Open(context_.bodies, admission::ShareOf(admission_.key_hash()));
  const memory::Grant grant = lease_.Resize(total);
  if (grant != memory::Grant::kGranted) {
    Reject(admission::NoBodyMemory(grant), out);
  }
  return grant == memory::Grant::kGranted;
}

// Gives back the memory of a request that has been freed, and takes that of a response that is being collected.
void Exchange::Coordinator::FitResponseMemory(Outbox& out) {
  const uint64_t kept = filters_.held_bytes() + (workflows_ == nullptr ? 0 : workflows_->body.size());
  const uint64_t total = kRequestCopies * request_.all().size() + kept + kResponseCopies * relay_.held_bytes();
  lease_.Open(context_.bodies, admission::ShareOf(admission_.key_hash()));
  const memory::Grant grant = lease_.Resize(total <= memory::kUncountedBytes ? 0 : total);
  if (grant != memory::Grant::kGranted && relay_.held_bytes() > memory::kUncountedBytes) {
    Rejection rejection = admission::NoBodyMemory(grant);
    rejection.outcome = model::Outcome::kRejected;  // the provider has done the work, so it is charged
    Interrupt(rejection, out);
  }
}

// Takes the next step towards a complete, decompressed and scanned body.
void Exchange::Coordinator::ContinueBody(Outbox& out) {
  if (!AwaitMemory(out)) {
    return;
  }
  if (!request_.ended()) {
    request_.Reserve();
    deadline_ = request_.BodyDeadline();
    if (request_.TakeContinue()) {
      out.client.Add(http::kContinue);
    }
  } else if (request_.needs_decompression()) {
    Decompress(out);
  } else if (!OffloadScan(&Coordinator::OnScanned, out)) {
    RouteAndFilter(out);
  }
}

void Exchange::Coordinator::Decompress(Outbox& out) {
  const uint64_t body_max = context_.options.body_bytes_max;
  const uint64_t here_max = context_.options.offloads ? std::min(body_max, kDecompressOutputMax) : body_max;
  const bool small = request_.body().size() <= kDecompressInputMax && request_.expected_bytes() <= here_max;
  if (small || !context_.options.offloads) {
    const std::shared_ptr<DecompressJob> job = request_.BeginDecompression(here_max);
    job->Run();
    if (job->result() != http::Decompressed::kStopped || here_max == body_max) {
      OnDecompressed(*job, out);
      return;
    }
  }
  RunOffloaded(request_.BeginDecompression(body_max), &Coordinator::OnDecompressed, out);
}

void Exchange::Coordinator::OnDecompressed(steps::Job& job, Outbox& out) {
  if (const Rejected rejected = request_.EndDecompression(static_cast<DecompressJob&>(job))) {
    Reject(*rejected, out);
  } else {
    ContinueBody(out);
  }
}

// False: the body is scanned on the loop.
bool Exchange::Coordinator::OffloadScan(void (Coordinator::*then)(steps::Job&, Outbox&), Outbox& out) {
  if (!context_.options.offloads || request_.form() || request_.body().size() <= kScanBytesMax) {
    return false;
  }
  RunOffloaded(std::make_shared<ScanJob>(request_.body()), then, out);
  return true;
}

void Exchange::Coordinator::TakeScan(steps::Job& job) {
  context_.tools->scanned = &static_cast<ScanJob&>(job).scan();
  request_.SetOtherModels(std::move(static_cast<ScanJob&>(job).other_models));
}

void Exchange::Coordinator::OnScanned(steps::Job& job, Outbox& out) {
  TakeScan(job);
  RouteAndFilter(out);
}

void Exchange::Coordinator::OnRescanned(steps::Job& job, Outbox& out) {
  TakeScan(job);
  OnBodyReplaced(out);
}

translation::Task Exchange::Coordinator::Task() const {
  translation::Task task = TaskOf(request_, destination(), attempts_.model());
  task.catalog = admission_.catalog().facts.get();
  task.auto_cache = attempts_.auto_cache();
  task.chat_only = (without_responses_ & attempts_.target_bit()) != 0;
  return task;
}

// False: another thread translates the request.
bool Exchange::Coordinator::Translate(Outbox& out) {
  if (context_.health->LacksResponses(attempts_.provider()->slot, context_.now) &&
      translation::MayFallBackToChat(Task()) && !request_.MayBelongToOtherAccount(404)) [[unlikely]] {
    without_responses_ |= attempts_.target_bit();
  }
  translation::Task task = Task();
  const std::string with_defaults = BodyWithDefaults(request_, destination());
  if (!with_defaults.empty()) {
    task.body = context_.arena->Copy(with_defaults);
    task.abridged = {};
  }
  if (!PrepareTranslation(context_, request_, task)) {
    return true;
  }
  dialect::Workspace& workspace = context_.tools->translation;
  if (context_.options.offloads && task.body.size() + request_.file_bytes() > kTranslateBytesMax) {
    RunOffloaded(std::make_shared<TranslateJob>(task, with_defaults, workspace), &Coordinator::OnTranslateJob, out);
    return false;
  }
  filters_.SetTranslation(std::make_unique<translation::Translation>(workspace, task));
  return true;
}

void Exchange::Coordinator::OnTranslateJob(steps::Job& job, Outbox& out) {
  filters_.SetTranslation(static_cast<TranslateJob&>(job).Take());
  SendAttempt(out);
}

void Exchange::Coordinator::RunOffloaded(std::shared_ptr<steps::Job> job,
                                         void (Coordinator::*then)(steps::Job&, Outbox&), Outbox& out) {
  offload_ = std::make_unique<Offload>(Offload{{.timeout = kOffloadTimeMax, .job = std::move(job)}, then});
  Await(Phase::kOffload, kOffloadTimeMax);
  out.ask = &offload_->question;
}

void Exchange::Coordinator::OnOffloaded(bool in_time, Outbox& out) {
  if (!in_time) {  // the job may still run, so it stays
    Reject(
        {{503, "gateway_busy", "This gateway could not process the body in time, because it is busy. Try again.", ""},
         model::Outcome::kServerError,
         admission::kRetrySoon},
        out);
    return;
  }
  const std::unique_ptr<Offload> done = std::move(offload_);
  phase_ = Phase::kReadBody;
  (this->*done->then)(*done->question.job, out);
  context_.tools->scanned = nullptr;
}

}  // namespace aurora::exchange
