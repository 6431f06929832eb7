// Fetcher: fetches what other nodes have and this one lacks, in rounds of a request and its responses. A subclass says
// what it lacks and stores what arrives.
// Thread: Poll and Fetch on any; Request and Store on the worker's. Bounds: kRoundsMax rounds in one call.
// Errors: a node that does not respond, or whose version does not know the question, is asked again by the next Poll.
// Always: `done` runs exactly once.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "controlplane/service/service.h"

namespace aurora::admin {

// A response to a fetch has about this size, and the hub asks again for the rest.
inline constexpr size_t kFetchedBytes = 600'000;

class Fetcher {
 public:
  using Done = std::function<void(absl::Status)>;

  template <class Row>
  Fetcher(const service::Deps& deps, service::Executor& worker, const Row& call)
      : deps_(deps), worker_(worker), call_{call.name, call.timeout} {}
  virtual ~Fetcher() = default;

  // Asks the other hubs and this hub's leaves. Returns at once; does nothing while an earlier call is at work.
  void Poll();
  // Fetches everything that one node has, also about others. OK: it is stored.
  void Fetch(const std::string& node_id, Done done) { Round({node_id, true, 1, std::move(done)}); }
  // Returns true once another node has sent all that it has since this start.
  bool caught_up() const { return caught_up_; }

 protected:
  // `all`: also ask for what the receiver has about nodes that still respond.
  virtual absl::StatusOr<std::string> Request(bool all) = 0;
  // False: the node has more.
  virtual absl::StatusOr<bool> Store(const std::string& response) = 0;

  const service::Deps& deps() const { return deps_; }
  service::Executor& executor() const { return worker_; }
  // Runs `task` on the worker's thread, unless too much waits there.
  void Background(std::function<void()> task);

 private:
  static constexpr int kRoundsMax = 64;
  struct Job {
    std::string node_id;  // "" = all nodes
    bool all = false;
    int round = 1;
    Done done;
  };

  void Round(const Job& job);
  void Finish(Job job, const peers::Responses& answers);
  void Post(const Job& job, std::function<void()> step);

  const service::Deps& deps_;
  service::Executor& worker_;
  const peers::Call<peers::Bytes, peers::Bytes> call_;
  std::atomic<bool> polling_{false};
  std::atomic<bool> caught_up_{false};  // a node has sent all that it has since this start
};

}  // namespace aurora::admin
