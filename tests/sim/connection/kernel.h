// Kernel and Socket: the clock and the TCP connections of one simulated history. No real socket is opened.
// Thread: one; there is one Kernel at a time. Always: the order of events depends only on the seed.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shared/base/rng.h"
#include "shared/base/time.h"
#include "shared/uv/tcp.h"

namespace aurora::connsim {

// One end of a connection. It reports to its observer as a uv::TcpStream does.
class Socket : public std::enable_shared_from_this<Socket> {
 public:
  // `observer` is read at each event, until Close.
  void ReportTo(uv::StreamObserver* const* observer) { observer_ = observer; }
  void Connect(uint16_t port);
  static void Join(Socket& a, Socket& b);

  void SetReading(bool reading);
  ssize_t TryWrite(std::string_view bytes);
  void Write(std::string bytes, uv::TcpStream::WriteDone done = nullptr, void* arg = nullptr);
  void FailAfterRead(int error);
  // Sends FIN after the queued bytes.
  void Shutdown();
  // Both drop the queued bytes.
  void Close() { End(!inbox_.empty()); }
  void Reset() { End(true); }
  // Both ends see a reset, as if the network between them had failed.
  void Sever();

  bool closed() const { return closed_; }
  size_t queued_bytes() const { return queued_bytes_; }
  std::shared_ptr<Socket> peer() const { return peer_.lock(); }

  size_t read_bytes_max = uv::kReadBytesMax;
  const char* shared_buffer = nullptr;         // a ReadRoom that begins here is replaced like the loop's buffer itself
  std::function<void(size_t bytes)> on_taken;  // the peer is about to read that many bytes

 private:
  struct Queued {
    std::string bytes;
    size_t sent = 0;
    uv::TcpStream::WriteDone done = nullptr;
    void* arg = nullptr;
  };

  uv::StreamObserver* observer() const { return closed_ || observer_ == nullptr ? nullptr : *observer_; }
  void Wake();
  void Flush();
  void Read();
  void Deliver();
  ssize_t Transmit(std::string_view bytes);
  void Fail(int error);
  void End(bool reset);

  uv::StreamObserver* const* observer_ = nullptr;
  std::weak_ptr<Socket> peer_;
  std::string inbox_;
  std::deque<Queued> queue_;
  size_t queued_bytes_ = 0;
  size_t read_bytes_ = 0;
  bool reading_ = false;
  bool awake_ = false;
  bool shuts_down_ = false;
  bool got_fin_ = false;
  bool got_reset_ = false;
  bool failed_ = false;
  bool closed_ = false;
};

struct KernelOptions {
  size_t socket_bytes = 65536;    // what a socket takes that its peer has not read
  size_t read_bytes_max = 65536;  // of the gateway's sockets
  Duration job_delay_max;         // before a job of the side thread begins, and again before it ends
};

class Kernel {
 public:
  enum class Admit : uint8_t { kAccept, kRefuse, kIgnore };
  struct Port {
    std::function<void(std::shared_ptr<Socket>)> accept;
    std::function<Admit()> admit;  // empty: accepts all
  };

  Kernel(uint64_t seed, const KernelOptions& options);
  ~Kernel();
  Kernel(const Kernel&) = delete;
  Kernel& operator=(const Kernel&) = delete;

  static Kernel& Get();

  Instant now() const { return now_; }
  void After(Duration delay, std::function<void()> event);
  // Runs the next event. False: there is none.
  bool Step();
  Duration UpTo(Duration most) {
    return Duration::Micros(static_cast<int64_t>(rng.Below(static_cast<uint64_t>(most.micros()) + 1)));
  }

  const KernelOptions options;
  Rng rng;
  std::map<uint16_t, Port> ports;
  // What the loops do at the end of an iteration, each with its owner.
  std::vector<std::pair<const void*, std::function<void()>>> after_iteration;
  // Every connection that was accepted, by port.
  std::multimap<uint16_t, std::weak_ptr<Socket>> accepted;
  uint64_t events = 0;
  uint64_t jobs = 0;
  uint64_t jobs_running = 0;
  uint64_t jobs_after_cancel = 0;  // they ran although their request had ended

 private:
  struct Event {
    Instant at;
    uint64_t number = 0;
    std::function<void()> run;
  };
  static bool Later(const Event& a, const Event& b) { return a.at != b.at ? a.at > b.at : a.number > b.number; }
  void EndIteration();

  Instant now_ = Instant::FromMicros(1'000'000'000);
  uint64_t scheduled_ = 0;
  std::vector<Event> heap_;
};

}  // namespace aurora::connsim
