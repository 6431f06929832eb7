#include "dataplane/server/downstream/side_calls.h"

#include <algorithm>
#include <utility>

#include "dataplane/server/downstream/running_call.h"

namespace aurora::server {

SideCalls::SideCalls(loop::LoopState& loop, steps::Calls& calls, memory::Owner owner, std::function<void()> done)
    : loop_(loop), calls_(calls), owner_(owner), done_(std::move(done)) {
  lease_.Open(loop.context.bodies, owner);
}

SideCalls::~SideCalls() = default;

void SideCalls::Fill() {
  filling_ = true;
  steps::Call call;
  while (!enough_ && running_.size() < calls_.at_once() && calls_.Next(call)) {
    const size_t id = call.id;
    const auto on_reply = [this, id](int status, std::string_view body) { OnReply(id, status, body); };
    running_.push_back({id, std::make_shared<SideCall>(loop_, call, lease_, on_reply), nullptr});
    running_.back().call->set_biller(biller_);
    running_.back().call->Start();
    call = {};
  }
  filling_ = false;
  if ((enough_ || running_.empty()) && done_) {
    running_.clear();
    lease_.Release();
    std::exchange(done_, nullptr)();
  }
}

void SideCalls::OnReply(size_t id, int status, std::string_view body) {
  Running& running = *std::ranges::find(running_, id, &Running::id);
  const SideCall& call = *running.call;
  const bool whole = status != 0;
  const steps::Calls::Reply reply{whole ? call.head() : nullptr, whole ? body : "", call.problem(), call.connected()};
  std::shared_ptr<steps::Job> job = calls_.Prepare(id, reply);
  if (job == nullptr) {
    Deliver(id, reply);
    return;
  }

  job->input = running.call;
  const auto data = std::make_shared<steps::CallData>();
  data->job = std::move(job);
  running.job = std::make_unique<RunningCall>(loop_, data, owner_,
                                              [this, id, reply](int, std::string_view) { Deliver(id, reply); });
  running.job->Start();
}

void SideCalls::Deliver(size_t id, const steps::Calls::Reply& reply) {
  const auto at = std::ranges::find(running_, id, &Running::id);
  auto call = std::make_unique<Running>(std::move(*at));
  running_.erase(at);
  enough_ = !calls_.OnReply(id, reply);
  if (const uint64_t freed = SideCall::kCopies * calls_.freed_bytes(); freed > 0) {
    (void)lease_.Resize(lease_.bytes() - std::min<uint64_t>(lease_.bytes(), freed));
  }
  loop_.loop.Retire(std::move(call));  // it is on the stack
  if (!filling_) {
    Fill();
  }
}

}  // namespace aurora::server
