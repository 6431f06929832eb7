#include "controlplane/cluster/policy_sync/questions.h"

#include <memory>
#include <utility>

#include "aurora/v1/sync.pb.h"
#include "shared/base/status.h"

namespace aurora::sync {
namespace {

constexpr size_t kAnswerBytesMax = 1'000'000;  // what fits into a frame of 1 MiB, with its other fields

}  // namespace

void PeerQuestions::Ask(const std::string& node_id, const std::string& method, const std::string& request,
                        Duration timeout, Done done) {
  std::vector<SyncVerify::Other> peers = deps_.others();
  std::erase_if(peers, [&](const SyncVerify::Other& peer) { return !node_id.empty() && peer.node_id != node_id; });
  Send(peers, method, request, timeout, std::move(done));
}

void PeerQuestions::AskRouted(const SyncVerify::Other& peer, const std::string& request, Duration timeout,
                              Respond done) {
  Send({peer}, kRouted, request, timeout,
       [done = std::move(done)](Answers answers) mutable { done(std::move(answers.front().second)); });
}

void PeerQuestions::Send(const std::vector<SyncVerify::Other>& peers, std::string_view method,
                         const std::string& request, Duration timeout, Done done) {
  const uint64_t id = ++last_id_;
  Asked& asked = asked_[id];
  asked.until = deps_.now() + timeout;
  asked.done = std::move(done);
  asked.routed = method == kRouted;
  routed_asked_ += asked.routed ? 1U : 0U;
  const bool full = asked.routed ? routed_asked_ > kRoutedMax : asked_.size() - routed_asked_ > kAskedMax;
  for (const SyncVerify::Other& other : peers) {
    if (!other.up || full) {
      asked.answers.emplace_back(other.node_id, other.up ? ResourceExhausted("too many queries are pending")
                                                         : Unavailable("it is not connected"));
      continue;
    }
    asked.waiting.emplace(other.uid, other.node_id);
  }
  const std::map<std::string, std::string> waiting = asked.waiting;
  for (const auto& [uid, name] : waiting) {
    v1::ReplicateFrame frame;
    v1::PeerQuestion* const question = frame.mutable_question();
    question->set_id(id);
    question->set_method(std::string(method));
    question->set_request(request);
    if (!deps_.send(uid, std::move(frame))) {
      Take(id, uid, Unavailable("its send queue is full"));
    }
  }
  FinishIfComplete(id);
}

void PeerQuestions::OnDown(std::string_view uid) {
  // Runs later, because a stream may end inside the call that sends on it.
  deps_.later([this, peer = std::string(uid)] {
    std::vector<uint64_t> ids;
    ids.reserve(asked_.size());
    for (const auto& [id, asked] : asked_) {
      ids.push_back(id);
    }
    for (const uint64_t id : ids) {
      Take(id, peer, Unavailable("its stream closed"));
      FinishIfComplete(id);
    }
  });
}

bool PeerQuestions::OnFrame(std::string_view uid, v1::ReplicateFrame& frame) {
  if (frame.has_question()) {
    OnQuestion(std::string(uid), frame.question());
    return true;
  }
  if (!frame.has_answer()) {
    return false;
  }
  v1::PeerAnswer& answer = *frame.mutable_answer();
  const auto code = static_cast<absl::StatusCode>(answer.code());
  Take(answer.id(), std::string(uid),
       answer.code() == 0 ? absl::StatusOr<std::string>(std::move(*answer.mutable_response()))
                          : absl::Status(code, answer.message()));
  FinishIfComplete(answer.id());
  return true;
}

// Ignores answers that come late or twice.
void PeerQuestions::Take(uint64_t id, const std::string& uid, absl::StatusOr<std::string> response) {
  const auto asked = asked_.find(id);
  if (asked == asked_.end()) {
    return;
  }
  if (const auto waiting = asked->second.waiting.find(uid); waiting != asked->second.waiting.end()) {
    asked->second.answers.emplace_back(std::move(waiting->second), std::move(response));
    asked->second.waiting.erase(waiting);
  }
}

void PeerQuestions::FinishIfComplete(uint64_t id) {
  const auto found = asked_.find(id);
  if (found == asked_.end() || !found->second.waiting.empty()) {
    return;
  }
  Asked asked = std::move(found->second);
  asked_.erase(found);
  routed_asked_ -= asked.routed ? 1U : 0U;
  asked.done(std::move(asked.answers));
}

void PeerQuestions::OnQuestion(const std::string& uid, const v1::PeerQuestion& question) {
  const uint64_t id = question.id();
  const bool routed = question.method() == kRouted;
  if (!answerer_ || (routed ? routed_served_ >= kRoutedMax : serving_[uid] >= kServedMax)) {
    SendAnswer(uid, id, ResourceExhausted("it has too many pending queries from this node"));
    return;
  }
  ++(routed ? routed_served_ : serving_[uid]);
  answerer_(question.method(), question.request(),
            [this, later = deps_.later, uid, id, routed](absl::StatusOr<std::string> response) {
              auto kept = std::make_shared<absl::StatusOr<std::string>>(std::move(response));
              later([this, uid, id, routed, kept] {
                if (routed) {
                  --routed_served_;
                } else if (--serving_[uid] == 0) {
                  serving_.erase(uid);
                }
                SendAnswer(uid, id, std::move(*kept));
              });
            });
}

// If the link drops this answer, the peer's question times out.
void PeerQuestions::SendAnswer(const std::string& uid, uint64_t id, absl::StatusOr<std::string> response) {
  if (response.ok() && response->size() > kAnswerBytesMax) {
    response = ResourceExhausted("its response exceeds 1 MB; narrow the query");
  }
  v1::ReplicateFrame frame;
  v1::PeerAnswer* const answer = frame.mutable_answer();
  answer->set_id(id);
  if (response.ok()) {
    answer->set_response(*std::move(response));
  } else {
    answer->set_code(static_cast<int32_t>(response.status().code()));
    answer->set_message(std::string(Std(response.status().message())));
  }
  deps_.send(uid, std::move(frame));
}

void PeerQuestions::Tick(Instant now) {
  std::vector<uint64_t> late;
  for (auto& [id, asked] : asked_) {
    if (now >= asked.until) {
      for (auto& [uid, node_id] : asked.waiting) {
        asked.answers.emplace_back(node_id, absl::DeadlineExceededError("it did not respond in time"));
      }
      asked.waiting.clear();
      late.push_back(id);
    }
  }
  for (const uint64_t id : late) {
    FinishIfComplete(id);
  }
}

void PeerQuestions::Stop() {
  Tick(Instant::Never());
}

}  // namespace aurora::sync
