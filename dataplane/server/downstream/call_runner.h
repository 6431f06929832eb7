// CallRunner: runs the requests that a loop sends to MCP servers on its own behalf. Thread: the loop's.
// Bounds: beyond kRunningMax, those that nobody waits for are dropped.
#pragma once

#include <functional>
#include <list>
#include <memory>

#include "dataplane/mcp/gateway/directory/directory.h"
#include "dataplane/server/downstream/side_calls.h"

namespace aurora::server {

class CallRunner final : public mcp::Directory::Runner {
 public:
  explicit CallRunner(loop::LoopState& loop) : loop_(loop) {}
  ~CallRunner() override;

  void Run(std::shared_ptr<steps::Calls> calls, Duration timeout, std::function<void()> done) override;

 private:
  static constexpr size_t kRunningMax = 1024;

  // It starts and ends on its timer, so that nothing calls back into an exchange that is on the stack.
  struct Running final : loop::TimerEntry {
    void OnDeadline() override;

    CallRunner* runner = nullptr;
    std::list<Running>::iterator place;
    std::shared_ptr<steps::Calls> calls;
    Duration timeout;
    std::function<void()> done;
    std::unique_ptr<SideCalls> started;
  };

  loop::LoopState& loop_;
  std::list<Running> running_;
};

}  // namespace aurora::server
