// Harness for the tests of the server: a provider and a client on blocking loopback sockets, with one real worker
// between them.
// Thread: the provider serves each connection on a separate thread; the client runs on the test's thread. Errors: if a
// socket receives nothing for 10 s, the test fails instead of hanging.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "dataplane/server/downstream/worker.h"

namespace aurora::server::testing {

inline constexpr std::string_view kKey = "sk-aurora-test";
inline constexpr std::string_view kAnswer =
    R"({"id":"c1","choices":[],"usage":{"prompt_tokens":1,"completion_tokens":1}})";

// A blocking socket.
class Socket {
 public:
  explicit Socket(int fd);
  static Socket Connect(uint16_t port, int receive_buffer_bytes = 0);
  Socket(Socket&& other) noexcept : fd_(other.fd_), buffer_(std::move(other.buffer_)) {
    other.fd_ = -1;
  }
  Socket& operator=(Socket&&) = delete;
  ~Socket();

  bool Send(std::string_view bytes);
  // The bytes of one read; "" after the end of the stream or an error.
  std::string ReadSome(size_t max = 65536);
  struct Message {
    int status = 0;  // only for responses; 0 = none arrived
    std::string first_line;
    std::string head;
    std::string body;
    bool keep_alive = true;
  };
  // Reads one complete message. Bytes after it are kept for the next call.
  Message ReadResponse(bool to_head = false);
  Message ReadRequest();
  bool AtEnd();  // true once the other side has closed or reset the connection
  void Close();
  void Reset();  // closes the connection with a RST
  int fd() const { return fd_; }

 private:
  Message Read(bool request, bool to_head);
  int fd_ = -1;
  std::string buffer_;
};

// Accepts connections and calls `serve` once for each of them.
class Provider {
 public:
  using Serve = std::function<void(Socket&, int connection)>;
  explicit Provider(Serve serve);
  ~Provider();
  uint16_t port() const { return port_; }
  int connections() const { return connections_; }

  // Answers every request with 200 and `body`, and keeps the connection open.
  static Serve Always(std::string body);

 private:
  Serve serve_;
  int listener_ = -1;
  uint16_t port_ = 0;
  std::atomic<int> connections_{0};
  std::mutex mutex_;
  bool stopping_ = false;             // guarded by mutex_
  std::vector<Socket*> sockets_;      // guarded by mutex_
  std::vector<std::thread> threads_;  // used by acceptor_, and by the destructor once that has ended
  std::thread acceptor_;
};

struct GatewayOptions {
  loop::ServerOptions server;
  bool provider_tls = false;
  std::string provider_host = "127.0.0.1";
  std::string ca_file;
  std::shared_ptr<tls::ServerContext> certificate;
  bool for_peers = false;  // adds a second listener, for other nodes
  bool stamp = false;
  bool public_only = false;
  bool bedrock = false;  // the provider speaks Converse
  model::CountedLimits limits = {};  // of the key
  std::function<void(Worker::Options&)> adjust = {};
};

// A worker with one provider, "up" at `provider_port`, one model, "m", and one key.
class Gateway {
 public:
  explicit Gateway(uint16_t provider_port, GatewayOptions options = {});
  ~Gateway();
  uint16_t port() const { return port_; }
  uint16_t peer_port() const { return peer_port_; }
  void Stop() { worker_->Stop(); }
  Worker& worker() { return *worker_; }
  loop::LoopMetrics& metrics() { return *metrics_; }
  probes::Ops& ops() { return ops_; }
  // Runs `f` on the loop's thread and returns its result.
  template <class F>
  auto OnLoop(F f) -> decltype(f()) {
    std::atomic<bool> done{false};
    decltype(f()) result{};
    worker_->Post([&] {
      result = f();
      done = true;
    });
    while (!done) {
      std::this_thread::yield();
    }
    return result;
  }
  void Publish(uint64_t seq, bool with_key);
  // From the snapshot `seq` on the provider is at another port.
  void MoveProvider(uint64_t seq, uint16_t port);
  std::vector<model::UsageRecord> Records();

 private:
  GatewayOptions options_;
  uint16_t provider_port_;
  probes::Ops ops_{1};
  std::shared_ptr<loop::LoopMetrics> metrics_ = std::make_shared<loop::LoopMetrics>();
  std::mutex mutex_;
  std::vector<model::UsageRecord> records_;  // guarded by mutex_
  std::unique_ptr<Worker> worker_;
  uint16_t port_ = 0;
  uint16_t peer_port_ = 0;
};

// Waits until `condition` holds. False: it does not hold after 10 s.
bool Eventually(const std::function<bool()>& condition);

std::string ChatRequest(std::string_view extra_headers = {}, size_t content_bytes = 900);
std::string Response(std::string_view body, std::string_view extra_headers = {});

}  // namespace aurora::server::testing
