#include "dataplane/server/downstream/side_calls.h"

#include <algorithm>
#include <utility>

namespace aurora::server {

void SideCalls::Fill() {
  filling_ = true;
  steps::Call call;
  while (!enough_ && running_.size() < calls_.at_once() && calls_.Next(call)) {
    const size_t id = call.id;
    running_.push_back(
        {id, std::make_unique<SideCall>(loop_, call, lease_,
                                        [this, id](int status, std::string_view body) { OnReply(id, status, body); })});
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
  const auto at = std::find_if(running_.begin(), running_.end(), [id](const Running& one) { return one.id == id; });
  std::unique_ptr<SideCall> call = std::move(at->call);
  running_.erase(at);
  const bool whole = status != 0;
  enough_ =
      !calls_.OnReply(id, {whole ? call->head() : nullptr, whole ? body : "", call->problem(), call->connected()});
  if (const uint64_t freed = SideCall::kCopies * calls_.freed_bytes(); freed > 0) {
    (void)lease_.Resize(lease_.bytes() - std::min<uint64_t>(lease_.bytes(), freed));
  }
  loop_.loop.Retire(std::move(call));  // it is on the stack
  if (!filling_) {
    Fill();
  }
}

}  // namespace aurora::server
