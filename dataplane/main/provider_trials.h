// ProviderTrials: asks a provider for its list of models with each of its keys, because an operator wants to know
// whether it works. That costs nothing. Thread: the loop's; the questions are asked on threads of their own. Bounds:
// kAtOnceMax trials at once; an answer within kAnswerWithin, whatever the provider does. Always: `done` runs once,
// unless this object is destroyed before.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/base/types/snapshot.h"
#include "dataplane/snapshot/builder/discovery_http.h"
#include "shared/uv/side_thread.h"
#include "shared/uv/timer.h"

namespace aurora::server {

class ProviderTrials {
 public:
  static constexpr size_t kAtOnceMax = 4;
  static constexpr Duration kAnswerWithin = Duration::Millis(4500);  // the control plane waits for 5 s
  using Via = std::function<std::optional<snapshot::Via>(const model::Provider&)>;
  // An aurora.v1.TestProviderResponse in JSON. Without keys: there is no such provider.
  using Done = std::function<void(std::string json)>;

  ProviderTrials(uv::Loop& loop, Via via);
  ~ProviderTrials();  // waits for a running question
  ProviderTrials(const ProviderTrials&) = delete;
  ProviderTrials& operator=(const ProviderTrials&) = delete;

  void Run(const std::shared_ptr<const model::Catalog>& catalog, std::string_view provider, Done done);

 private:
  struct Work;
  struct Trial;
  // Runs one trial at a time. A question that a provider leaves open keeps it busy beyond the end of the trial.
  struct Lane {
    explicit Lane(uv::Loop& loop) : thread(loop) {}
    std::shared_ptr<const Work> work;
    uv::SideThread thread;
  };

  Lane* FreeLane();  // null: all are busy
  void End(uint64_t id, const Work* work);

  uv::Loop& loop_;
  const Via via_;
  uint64_t next_id_ = 1;
  std::map<uint64_t, std::unique_ptr<Trial>> trials_;
  std::vector<std::unique_ptr<Lane>> lanes_;  // the last member, because its jobs use the others
};

}  // namespace aurora::server
