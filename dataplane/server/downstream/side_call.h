// SideCall: one request to another server and its whole answer, or a job on the loop's side thread. It answers a
// question that a step of an exchange asks (steps::Question), or is one of several steps::Calls.
// Thread: the loop's. Bounds: kAnswerBytesMax of answer, or what the call says. Unless the call has a timeout, the
// exchange keeps the time; it drops the call by deleting it.
// Errors: status 0 when no whole answer came; problem() says why.
// Invariant: `done` runs at most once, never from inside the constructor.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/filter/call.h"
#include "dataplane/server/upstream/connection.h"
#include "shared/http/kept_head.h"

namespace aurora::server {

class SideCall final : private upstream::UpstreamUser, private loop::TimerEntry {
 public:
  // A response is counted this often: in a string that grows, and as the receiver stores it.
  static constexpr size_t kCopies = 3;
  using Done = std::function<void(int status, std::string_view body)>;
  // Gets each successful response to a call with a `billed_model`, before Done does.
  using Biller = std::function<void(const steps::Call& call, std::string_view body)>;
  static constexpr size_t kAnswerBytesMax = size_t{1} << 20;

  // The jobs of different owners take turns. The question must outlive its job (CancelJob).
  SideCall(loop::LoopState& loop, const steps::Question& question, memory::Owner owner, Done done);
  // Also keeps the response headers. `lease` grows with the response, and must outlive the call's reading.
  SideCall(loop::LoopState& loop, const steps::Call& call, memory::BodyLease& lease, Done done);
  ~SideCall() override;
  void set_biller(Biller biller) { biller_ = std::move(biller); }
  // The server may have to be connected to first, or cannot be.
  void Start();
  bool has_job() const { return job_ != 0; }
  // Requires has_job(). `ended` runs when the job no longer uses the question, perhaps inside this call.
  void CancelJob(uv::SideThread::Job ended);

  const http::Head* head() const { return head_ == nullptr ? nullptr : &head_->head(); }
  std::string_view problem() const { return problem_; }
  bool connected() const { return connected_; }

 private:
  void OnUpstreamReady() override;
  void OnUpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail) override;
  void OnUpstreamHead(const http::Head& head) override;
  void OnUpstreamBody(std::string_view bytes) override;
  void OnUpstreamEnd(bool reusable) override;
  void OnUpstreamBatch() override;
  void OnUpstreamDrained() override {}
  void OnDeadline() override;
  void Dial(bool fresh);
  void Fail(std::string_view problem);
  bool Retry(int status);
  void Finish(int status);

  loop::LoopState& loop_;
  steps::Call call_;
  Instant began_;       // of the current attempt
  bool pauses_ = false;  // before the next one
  steps::Job* const work_ = nullptr;  // instead of a request
  const decltype(steps::Question::start) start_;  // instead of both
  std::shared_ptr<SideCall*> self_;               // lets a late reply to `start_` find out that the call is gone
  const memory::Owner owner_ = {};
  memory::BodyLease* const lease_ = nullptr;
  Done done_;
  Biller biller_;
  upstream::UpstreamConnection* upstream_ = nullptr;
  std::unique_ptr<http::KeptHead> head_;
  std::string signed_request_;
  std::string body_;
  std::string problem_;
  std::shared_ptr<std::atomic<bool>> cancelled_;  // read by the job
  uint64_t job_ = 0;  // on the side thread; 0 = none
  int status_ = 0;
  const bool keeps_head_;
  bool connected_ = false;
  bool reused_ = false;  // an idle connection may have ended just as it was taken
  bool ended_ = false;
  bool reusable_ = false;
};

}  // namespace aurora::server
