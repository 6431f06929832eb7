// Client: calls one service of the node's other process. It connects when it is first needed, and again after that
// process has restarted. Thread: the loop's.
// Bounds: kMessageBytesMax for a result. A call must fit the socket's buffer, so none pile up for a stalled process.
// Errors: Unavailable or ResourceExhausted if the call was not sent; Aborted or DeadlineExceeded if it may have been
// carried out; Internal with the message of a service that failed.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "shared/channel/service.h"
#include "shared/uv/timer.h"

namespace aurora::channel {

class Connection;
struct Message;

class Client {
 public:
  struct Options {
    std::string runtime_dir;
    Service service = {};  // NOLINT(bugprone-invalid-enum-default-initialization): 0 means that none is set.
    Duration timeout;      // of each call
  };
  Client(uv::Loop& loop, Options options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  absl::Status Connect();
  // `done` runs once, perhaps inside this call, unless the returned id is cancelled or the client is destroyed first.
  uint64_t Call(std::string request, Reply done);
  void Cancel(uint64_t id) { waiting_.erase(id); }
  size_t waiting() const { return waiting_.size(); }

 private:
  struct Waiting {
    Reply done;
    Instant deadline;
  };

  absl::Status Send(uint64_t id, std::string request);
  void OnResult(Message result);
  void OnClosed();
  void Expire();

  uv::Loop& loop_;
  const Options options_;
  std::unique_ptr<Connection> connection_;
  std::map<uint64_t, Waiting> waiting_;  // by id, which is also the order of the deadlines
  uint64_t last_id_ = 0;
  uv::Timer timer_;
};

}  // namespace aurora::channel
