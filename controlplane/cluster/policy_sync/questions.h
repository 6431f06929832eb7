// PeerQuestions: asks the other nodes for what only they know, such as their usage rows, and answers them. A question
// is a request of the admin API.
// Source: docs/internals/replication.md#questions. It uses the frames PeerQuestion and PeerAnswer of the Replicate
// streams.
// Thread: the control loop's. Bounds: kAskedMax questions here, kServedMax for each peer; an answer fits into a frame.
// Errors: a node that cannot answer has a status instead of an answer.
// Always: `done` runs exactly once, with an entry for each node that was asked.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "controlplane/cluster/policy_sync/verify.h"
#include "shared/base/time.h"

namespace aurora::v1 {
class PeerAnswer;
class PeerQuestion;
}  // namespace aurora::v1

namespace aurora::sync {

class PeerQuestions {
 public:
  static constexpr size_t kAskedMax = 64;
  static constexpr size_t kServedMax = 16;
  // One question to all nodes becomes one of these for each leaf, so they have a bound of their own.
  static constexpr std::string_view kRouted = "Routed";
  static constexpr size_t kRoutedMax = 8192;

  using Answers = std::vector<std::pair<std::string, absl::StatusOr<std::string>>>;  // by node id
  using Done = absl::AnyInvocable<void(Answers)>;
  using Respond = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  // Answers a peer's question. `respond` may run on any thread.
  using Answerer = std::function<void(const std::string& method, const std::string& request, Respond respond)>;

  struct Deps {
    std::function<Instant()> now;
    // As in SyncVerify.
    std::function<void(std::function<void()>)> later;
    std::function<bool(std::string_view uid, v1::ReplicateFrame&& frame)> send;
    std::function<std::vector<SyncVerify::Other>()> others;
  };

  explicit PeerQuestions(Deps deps) : deps_(std::move(deps)) {}

  void SetAnswerer(Answerer answerer) { answerer_ = std::move(answerer); }
  // `node_id`: only this node; "": all others.
  void Ask(const std::string& node_id, const std::string& method, const std::string& request, Duration timeout,
           Done done);
  // Sends a RoutedQuestion to a peer, which need not be a member.
  void AskRouted(const SyncVerify::Other& peer, const std::string& request, Duration timeout, Respond done);
  void OnDown(std::string_view uid);
  // True: the frame was a PeerQuestion or PeerAnswer and was handled. It may be moved from.
  bool OnFrame(std::string_view uid, v1::ReplicateFrame& frame);
  void Tick(Instant now);
  void Stop();

 private:
  struct Asked {
    Instant until;
    bool routed = false;
    Done done;
    std::map<std::string, std::string> waiting;  // uid to node id
    Answers answers;
  };

  void Send(const std::vector<SyncVerify::Other>& peers, std::string_view method, const std::string& request,
            Duration timeout, Done done);
  void Take(uint64_t id, const std::string& uid, absl::StatusOr<std::string> response);
  void OnQuestion(const std::string& uid, const v1::PeerQuestion& question);
  void SendAnswer(const std::string& uid, uint64_t id, absl::StatusOr<std::string> response);
  void FinishIfComplete(uint64_t id);

  const Deps deps_;
  Answerer answerer_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, Asked> asked_;
  size_t routed_asked_ = 0;  // of asked_
  size_t routed_served_ = 0;
  std::map<std::string, size_t, std::less<>> serving_;  // by uid: questions of that peer that are being answered
};

}  // namespace aurora::sync
