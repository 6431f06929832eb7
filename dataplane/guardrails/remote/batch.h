// Batch: gets a finding for each of many chunks, from the cache or in parallel calls. Small chunks share a call, and if
// the server objects to them together, they are divided and sent again until the finding belongs to one.
// Thread: one at a time. Bounds: Service::max_parallel calls at once. It copies the chunks that it must send.
// Errors: a chunk whose call has failed has an empty finding, and problem() says why.
// Always: a result is remembered when it arrives, so a request that is retried after a timeout continues from there.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/filter/call.h"
#include "dataplane/guardrails/remote/api.h"
#include "dataplane/guardrails/remote/attempts.h"
#include "dataplane/guardrails/remote/service.h"

namespace aurora::remote_guard {

struct Task {
  std::shared_ptr<const Service> service;
  Context context = {};
  std::string tenant = {};        // "": nothing is remembered
  Duration timeout = {};          // of one call
  bool stops_at_verdict = false;  // the first verdict blocks everything, whichever text has caused it
  int retries = 0;                // see Attempts::Rules
};

class Batch final : public steps::Calls {
 public:
  Batch(Task task, Texts chunks);

  size_t at_once() const override { return task_.service->max_parallel; }
  bool Next(steps::Call& call) override;
  bool OnReply(size_t id, const Reply& reply) override;

  bool finished() const { return blocked_ || (waiting_.empty() && running_.empty()); }
  const Finding& finding(size_t chunk) const { return findings_[chunk]; }
  bool blocked() const { return blocked_; }  // only with Task::stops_at_verdict
  const std::string& message() const { return message_; }
  const std::string& problem() const { return problem_; }
  // Whether the problem may be gone at the next attempt.
  bool unavailable() const { return unavailable_; }

 private:
  struct Chunk {
    size_t index = 0;
    Fingerprint fingerprint = {};
    std::string text;
  };
  using Pack = std::vector<Chunk>;
  struct Running {
    Pack pack;
    std::unique_ptr<Attempts> attempts;
  };

  static std::vector<std::string_view> TextsOf(const Pack& pack);
  void Enqueue(std::vector<Chunk> chunks);
  void Divide(Pack pack);
  void Record(Pack pack, Response response);
  void Fail(std::string problem, bool gives_up);

  const Task task_;
  Cache* const cache_;  // null: nothing is remembered
  std::vector<Finding> findings_;
  std::deque<Pack> waiting_;
  std::map<size_t, Running> running_;  // by the id of the call
  size_t calls_ = 0;
  size_t failures_ = 0;
  size_t target_ = 0;  // The one that has responded last, so that not every call waits for one that is down.
  bool unavailable_ = false;
  bool blocked_ = false;
  std::string message_;
  size_t chunk_of_message_ = 0;
  std::string problem_;
};

}  // namespace aurora::remote_guard
