// RunningReport: what runs on this node now, without any content, gathered over all loops. Source: Exchange::running()
// and record(). Thread: Add on any thread; `done` runs on the thread that drops the last reference. Units: ages in
// milliseconds. Bounds: kEntriesMax entries; `total` counts all. Errors: a loop that does not answer is left out.
// Always: `done` runs exactly once, after every loop has added its part or dropped its task.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/proxy/exchange/exchange.h"

namespace aurora::server {

class RunningReport {
 public:
  static constexpr size_t kEntriesMax = 1000;
  using Done = std::function<void(std::string json)>;

  explicit RunningReport(Done done) : done_(std::move(done)) {}
  ~RunningReport();
  RunningReport(const RunningReport&) = delete;
  RunningReport& operator=(const RunningReport&) = delete;

  // `entries`: at most kEntriesMax of the loop's `total` exchanges, as EntryOf wrote them.
  void Add(size_t total, std::vector<std::string> entries);
  // One exchange as a JSON object.
  static std::string EntryOf(const exchange::Exchange& exchange);

 private:
  const Done done_;
  std::mutex mu_;
  size_t total_ = 0;                  // guarded by mu_
  std::vector<std::string> entries_;  // guarded by mu_
};

}  // namespace aurora::server
