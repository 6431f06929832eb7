#include "dataplane/proxy/exchange/attempts/text_calls.h"

#include <utility>

namespace aurora::exchange {

bool TextCalls::Next(steps::Call& call) {
  constexpr size_t kResponseBytesMax = size_t{1} << 20;
  if (next_ == responses_.size()) {
    return false;
  }
  requests_[next_] = render_(next_ == 0 ? texts_.body() : texts_.more()[next_ - 1]);
  call = {.server = &provider_,
          .request = requests_[next_],
          .answer_bytes_max = kResponseBytesMax,
          .id = next_,
          .gated = true};
  ++next_;
  return true;
}

bool TextCalls::OnReply(size_t id, const Reply& reply) {
  std::string().swap(requests_[id]);
  if (reply.head == nullptr) {
    problem_ = reply.problem;
    connected_ = reply.connected;
    head_ = nullptr;
    return false;
  }
  failed_ = reply.head->status >= 300;
  if (failed_ || head_ == nullptr) {
    head_ = std::make_unique<http::KeptHead>(*reply.head);
  }
  responses_[failed_ ? 0 : id] = reply.body;
  return !failed_;
}

TextCalls::Joined TextCalls::Join() {
  if (head_ == nullptr) {
    return {.failure = connected_ ? AttemptFailure::kReset : AttemptFailure::kConnect, .detail = problem_};
  }
  Joined joined{.head = head_->head()};
  if (joined.head.status / 100 == 3 || (!failed_ && !texts_.Join(responses_, joined.body))) {
    return {.failure = AttemptFailure::kBadResponse, .detail = "it returned no embeddings"};
  }
  if (failed_) {
    joined.body = std::move(responses_.front());
  }
  joined.head.body = http::Head::Body::kLength;
  joined.head.content_length = joined.body.size();
  return joined;
}

}  // namespace aurora::exchange
