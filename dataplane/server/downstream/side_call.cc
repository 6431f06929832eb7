#include "dataplane/server/downstream/side_call.h"

#include <algorithm>
#include <utility>

#include "dataplane/http/headers/signature.h"
#include "dataplane/proxy/exchange/gate.h"
#include "dataplane/server/upstream/pool.h"
#include "shared/uv/core_sharing.h"

namespace aurora::server {
namespace {

std::string SignedRequest(const steps::Call& call, int64_t unix_s) {
  const size_t headers_end = call.request.find("\r\n\r\n") + 2;
  const std::string_view body = call.request.substr(headers_end + 2);
  std::string out(call.request.size() + call.signer->BytesMax(), '\0');
  http::Buffer buffer{std::span<char>(out)};
  buffer.Append(call.request.substr(0, headers_end));
  crypto::Sha256 sha256;
  heads::AppendSignature(*call.signer, call.server->authority, {&body, 1}, unix_s, sha256, buffer);
  buffer.Append(call.request.substr(headers_end));
  out.resize(buffer.size());
  return out;
}

}  // namespace

SideCall::SideCall(loop::LoopState& loop, const steps::Question& question, memory::Owner owner, Done done)
    : loop_(loop),
      call_{.server = question.server,
            .request = question.request,
            .answer_bytes_max = kAnswerBytesMax,
            .signer = question.signer},
      work_(question.job.get()),
      start_(question.start),
      owner_(owner),
      done_(std::move(done)),
      keeps_head_(question.retries != nullptr) {
  if (question.retries != nullptr) {
    call_ = question.retries->Current();
  }
}

SideCall::SideCall(loop::LoopState& loop, const steps::Call& call, memory::BodyLease& lease, Done done)
    : loop_(loop), call_(call), lease_(&lease), done_(std::move(done)), keeps_head_(true) {}

SideCall::~SideCall() {
  AURORA_CHECK(!has_job());
  if (upstream_ != nullptr) {
    loop_.pool->Close(*upstream_);
  }
}

void SideCall::Start() {
  if (start_) {
    self_ = std::make_shared<SideCall*>(this);
    start_([self = std::weak_ptr(self_)](int status) {
      if (const std::shared_ptr<SideCall*> call = self.lock()) {
        (*call)->Finish(status);
      }
    });
    return;
  }
  if (work_ == nullptr) {
    began_ = loop_.context.now;
    if (call_.timeout > Duration()) {
      loop_.Arm(*this, loop_.context.now + call_.timeout);
    }
    if (call_.signer != nullptr) {
      signed_request_ = SignedRequest(call_, loop_.context.unix_us / 1'000'000);
    }
    Dial(call_.fresh);
    return;
  }
  cancelled_ = std::make_shared<std::atomic<bool>>(false);
  work_->cancelled = [flag = cancelled_, core = uv::CoreSharing()]() mutable {
    core.Offer();
    return flag->load(std::memory_order_relaxed);
  };
  job_ = loop_.SideThread().Run(
      [job = work_, memory = loop_.options.work_memory] { memory == nullptr ? job->Run() : memory->Run(*job); },
      [this] {
        loop_.Refresh();
        job_ = 0;
        Finish(200);
      },
      2U * owner_.key + (work_->work_bytes() > loop::WorkMemory::kSmallBytes ? 1 : 0),  // short jobs go first
      owner_.person);
}

void SideCall::CancelJob(uv::SideThread::Job ended) {
  *cancelled_ = true;
  loop_.SideThread().Cancel(std::exchange(job_, 0), std::move(ended));
}

void SideCall::Dial(bool fresh) {
  std::string problem;
  upstream_ = loop_.pool->Take(*call_.server, fresh, *this, &reused_, &problem);
  if (upstream_ == nullptr) {
    Fail(problem);
  } else if (reused_) {
    OnUpstreamReady();
  }
}

void SideCall::OnUpstreamReady() {
  connected_ = true;
  if (call_.gated && loop_.context.gate != nullptr && !loop_.context.gate->Look().open) {
    loop_.pool->Close(*std::exchange(upstream_, nullptr));
    Fail("this node stopped being the active one");
    return;
  }
  exchange::Pieces request;
  request.Add(call_.signer == nullptr ? call_.request : signed_request_);
  if (!upstream_->Write(request)) {
    loop_.pool->Close(*std::exchange(upstream_, nullptr));
    std::exchange(reused_, false) ? Dial(true) : Fail("connection reset");
  }
}

void SideCall::OnUpstreamFailed(exchange::UpstreamFailure, std::string_view detail) {
  upstream_ = nullptr;
  if (std::exchange(reused_, false) && status_ == 0) {
    Dial(true);
  } else {
    Fail(detail);
  }
}

void SideCall::OnUpstreamHead(const http::Head& head) {
  status_ = head.status;
  body_.reserve(std::min<uint64_t>(head.content_length, call_.answer_bytes_max));  // Only its use takes memory.
  if (keeps_head_) {
    head_ = std::make_unique<http::KeptHead>(head);
  }
}

void SideCall::OnUpstreamBody(std::string_view bytes) {
  if (body_.size() + bytes.size() > call_.answer_bytes_max) {
    status_ = 0;  // half an answer is none
    problem_ = steps::Calls::kTooLong;
  } else if (lease_ != nullptr && lease_->Resize(lease_->bytes() + kCopies * bytes.size()) != memory::Grant::kGranted) {
    status_ = 0;
    problem_ = "this gateway's memory for bodies in flight is used up";
  } else {
    body_.append(bytes);
    ended_ = ended_ || (call_.suffices && call_.suffices(head_->head(), bytes));
  }
}

void SideCall::OnUpstreamEnd(bool reusable) {
  ended_ = status_ == 0 || status_ >= 200;
  reusable_ = reusable;
}

void SideCall::OnUpstreamBatch() {
  const bool too_long = !problem_.empty();  // the rest is not waited for
  if ((ended_ || too_long) && upstream_ != nullptr) {
    upstream::UpstreamConnection& done = *std::exchange(upstream_, nullptr);
    ended_ && reusable_ && !call_.fresh ? loop_.pool->Release(done) : loop_.pool->Close(done);
    Finish(status_);
  }
}

void SideCall::OnDeadline() {
  if (std::exchange(pauses_, false)) {
    Start();
    return;
  }
  if (upstream_ != nullptr) {
    loop_.pool->Close(*std::exchange(upstream_, nullptr));
  }
  Fail(steps::Calls::kTimedOut);
}

void SideCall::Fail(std::string_view problem) {
  problem_ = problem;
  Finish(0);
}

// Returns true if the timer will start another attempt.
bool SideCall::Retry(int status) {
  const std::optional<Duration> pause =
      call_.retries->OnReply(status == 0 ? nullptr : head(), loop_.context.now - began_);
  if (!pause.has_value()) {
    return false;
  }

  call_ = call_.retries->Current();
  body_.clear();
  problem_.clear();
  status_ = 0;
  reused_ = ended_ = reusable_ = false;
  pauses_ = true;
  loop_.Arm(*this, loop_.context.now + *pause);
  return true;
}

void SideCall::Finish(int status) {
  loop_.timers.Disarm(*this);
  if (status == 200 && done_ && biller_ && !call_.billed_model.empty()) {
    biller_(call_, body_);
  }
  if (done_ && call_.retries != nullptr && Retry(status)) {
    return;
  }
  if (done_) {
    std::exchange(done_, nullptr)(status, status == 0 ? problem_ : body_);
  }
}

}  // namespace aurora::server
