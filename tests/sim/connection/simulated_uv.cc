// The classes of shared/uv on the simulated Kernel. The linker takes these definitions instead of the library's, so the
// data plane runs unchanged. Thread: one; a Worker's thread ends at once, and its loop runs in Kernel::Step.
#include <algorithm>
#include <map>
#include <memory>
#include <unordered_map>
#include <utility>

#include "shared/base/check.h"
#include "shared/uv/iteration.h"
#include "shared/uv/mailbox.h"
#include "shared/uv/resolver.h"
#include "shared/uv/side_thread.h"
#include "shared/uv/tcp.h"
#include "shared/uv/timer.h"
#include "tests/sim/connection/kernel.h"

namespace {

using aurora::connsim::Kernel;
using aurora::connsim::Socket;

struct SimulatedJob {
  const void* thread = nullptr;
  aurora::uv::SideThread::Job work;
  bool begun = false;
  bool cancelled = false;
};

// What the real classes keep in libuv's handles.
struct Handles {
  std::unordered_map<const void*, std::shared_ptr<Socket>> sockets;  // by stream
  std::unordered_map<const void*, uint16_t> ports;                   // by listener
  std::unordered_map<const void*, uint64_t> timers;                  // by handle: the number of its start
  std::map<uint64_t, SimulatedJob> jobs;
  uint64_t last_number = 0;
};

Handles& handles() {
  static Handles all;
  return all;
}

Socket& SocketOf(const aurora::uv::TcpStream* stream) {
  return *handles().sockets.at(stream);
}

void LeaveIterations(const void* owner) {
  std::erase_if(Kernel::Get().after_iteration, [owner](const auto& entry) { return entry.first == owner; });
}

void Arm(uv_timer_t* handle, aurora::Duration after, absl::AnyInvocable<void()>* fire) {
  const uint64_t number = handles().timers[handle] = ++handles().last_number;
  const auto rounded = aurora::Duration::Millis((std::max<int64_t>(after.micros(), 0) + 999) / 1000);
  Kernel::Get().After(rounded, [handle, number] {
    const auto found = handles().timers.find(handle);
    if (found == handles().timers.end() || found->second != number) {
      return;
    }
    auto* const call = static_cast<absl::AnyInvocable<void()>*>(handle->data);
    if (handle->repeat == 0) {
      handles().timers.erase(found);
    } else {
      Arm(handle, aurora::Duration::Millis(static_cast<int64_t>(handle->repeat)), call);
    }
    (*call)();
  });
  handle->data = fire;
}

}  // namespace

// A Timer and an EachIteration have no destructor other than that of their handle.
extern "C" void uv_close(uv_handle_t* handle, uv_close_cb closed) {
  handles().timers.erase(handle);
  LeaveIterations(handle);
  closed(handle);
}

namespace aurora::uv {

Loop::Loop() : loop_(), read_buffer_(new char[kReadBytesMax + kReadPadding]) {
  Kernel::Get().after_iteration.emplace_back(this, [this] { DestroyRetired(); });
}

Loop::~Loop() {
  while (!retired_.empty()) {
    DestroyRetired();
  }
  LeaveIterations(this);
}

void Loop::Run() {}
void Loop::Stop() {}
void Loop::AssertInThread() const {}
Instant Loop::Now() {
  return Kernel::Get().now();
}
void Loop::RetireRaw(void* object, void (*destroy)(void*)) {
  retired_.push_back({object, destroy});
}

void Loop::DestroyRetired() {
  if (retired_.empty()) {
    return;
  }
  for (const Retired& retired : std::exchange(retired_, {})) {
    retired.destroy(retired.object);
  }
}

EachIteration::EachIteration(Loop& /*loop*/, absl::AnyInvocable<void()> call)
    : call_(std::move(call)), check_(new uv_check_t()) {
  Kernel::Get().after_iteration.emplace_back(check_.get(), [this] { call_(); });
}

void EachIteration::KeepAwake(bool awake) {
  if (awake) {
    Kernel::Get().After(Duration::Micros(1), [] {});
  }
}

Timer::Timer(Loop& /*loop*/, absl::AnyInvocable<void()> fire) : fire_(std::move(fire)), handle_(new uv_timer_t()) {}

void Timer::Start(Duration after) {
  handle_->repeat = 0;
  Arm(handle_.get(), after, &fire_);
}

void Timer::StartAt(Instant when) {
  when == Instant::Never() ? Stop() : Start(when - Loop::Now());
}

void Timer::StartRepeating(Duration every) {
  Start(every);
  handle_->repeat = static_cast<uint64_t>(every.millis());
}

void Timer::Stop() {
  handles().timers.erase(handle_.get());
}
bool Timer::active() const {
  return handles().timers.contains(handle_.get());
}
void Timer::Unref() {}

// Only the simulator posts tasks, and it does so between the callbacks of the loop.
Mailbox::Mailbox(Loop& /*loop*/, size_t capacity) : capacity_(capacity) {}
Mailbox::~Mailbox() = default;
void Mailbox::Close() {
  closed_ = true;
}
void Mailbox::Unref() {}

bool Mailbox::Post(Task task) {
  if (!closed_) {
    task();
  }
  return !closed_;
}

// All simulated servers have IP addresses.
Resolver::Resolver(Loop& /*loop*/, Options /*options*/) {}
Resolver::~Resolver() = default;
void Resolver::Cancel(uint64_t /*id*/) {}

uint64_t Resolver::Resolve(const std::string& host, uint16_t /*port*/, Done /*done*/) {
  AURORA_CHECK(host.empty());
  return 0;
}

SideThread::SideThread(Loop& loop, size_t threads) : event_fd_(-1), mailbox_(loop, 0), thread_count_(threads) {}

SideThread::~SideThread() {
  for (auto at = handles().jobs.begin(); at != handles().jobs.end();) {
    if (at->second.thread != this) {
      ++at;
      continue;
    }
    if (at->second.begun) {
      at->second.work();
    }
    --Kernel::Get().jobs_running;
    at = handles().jobs.erase(at);
  }
}

// A job does all its work at its last moment, when its input is most likely to be gone.
uint64_t SideThread::Run(Job job, Job done, uint32_t owner, uint32_t member) {
  Kernel& kernel = Kernel::Get();
  const uint64_t id = ++handles().last_number;
  pending_.emplace(id, Pending{owner, member, std::move(done)});
  handles().jobs[id] = {this, std::move(job)};
  ++kernel.jobs;
  ++kernel.jobs_running;
  const Duration wait = kernel.rng.OneIn(3) ? kernel.UpTo(kernel.options.job_delay_max) : Duration();
  kernel.After(wait, [id] {
    if (const auto found = handles().jobs.find(id); found != handles().jobs.end()) {
      found->second.begun = true;
    }
  });
  kernel.After(wait + kernel.UpTo(kernel.options.job_delay_max), [this, id, &kernel] {
    if (auto entry = handles().jobs.extract(id); !entry.empty()) {
      kernel.jobs_after_cancel += entry.mapped().cancelled ? 1U : 0U;
      entry.mapped().work();
      entry = {};
      Done(id);
    }
  });
  return id;
}

void SideThread::Cancel(uint64_t id, Job ended) {
  const auto found = handles().jobs.find(id);
  if (found == handles().jobs.end()) {
    return;
  }
  pending_[id].done = std::move(ended);
  found->second.cancelled = true;
  if (!found->second.begun) {
    handles().jobs.erase(found);
    Done(id);
  }
}

void SideThread::Done(uint64_t id) {
  --Kernel::Get().jobs_running;
  if (auto entry = pending_.extract(id); entry.mapped().done != nullptr) {
    entry.mapped().done();
  }
}

namespace {

void Attach(const TcpStream* stream, Loop& loop, StreamObserver* const* observer, std::shared_ptr<Socket> socket) {
  socket->ReportTo(observer);
  socket->read_bytes_max = Kernel::Get().options.read_bytes_max;
  socket->shared_buffer = loop.read_buffer();
  handles().sockets[stream] = std::move(socket);
}

}  // namespace

TcpStream::TcpStream(Loop& loop) : loop_(loop) {
  Attach(this, loop, &observer_, std::make_shared<Socket>());
}

// NOLINTNEXTLINE(bugprone-exception-escape): A shared_ptr owns every socket, so shared_from_this does not throw.
TcpStream::~TcpStream() {
  SocketOf(this).Close();
  handles().sockets.erase(this);
}

std::pair<std::unique_ptr<TcpStream>, std::unique_ptr<TcpStream>> TcpStream::Pair(Loop& loop) {
  std::pair streams{std::make_unique<TcpStream>(loop), std::make_unique<TcpStream>(loop)};
  Socket::Join(SocketOf(streams.first.get()), SocketOf(streams.second.get()));
  return streams;
}

int TcpStream::Connect(const sockaddr_storage& address) {
  SocketOf(this).Connect(PortOf(address));
  return 0;
}

void TcpStream::StartRead() {
  SocketOf(this).SetReading(reading_ = true);
}
void TcpStream::StopRead() {
  SocketOf(this).SetReading(reading_ = false);
}
ssize_t TcpStream::TryWrite(std::string_view bytes) {
  return SocketOf(this).TryWrite(bytes);
}

ssize_t TcpStream::TryWrite(std::span<const iovec> slices) {
  std::string bytes;
  for (const iovec& slice : slices) {
    bytes.append(static_cast<const char*>(slice.iov_base), slice.iov_len);
  }
  return TryWrite(bytes);
}

void TcpStream::Write(std::string bytes, WriteDone done, void* arg) {
  SocketOf(this).Write(std::move(bytes), done, arg);
}

size_t TcpStream::write_queue_bytes() const {
  return SocketOf(this).queued_bytes();
}
void TcpStream::FailAfterRead(int error) {
  SocketOf(this).FailAfterRead(error);
}
void TcpStream::Shutdown() {
  SocketOf(this).Shutdown();
}
void TcpStream::Abort() {
  SocketOf(this).Reset();
}
void TcpStream::NoDelay(bool /*on*/) {}
void TcpStream::KeepAlive(Duration /*idle*/) {}
sockaddr_storage TcpStream::peer() const {
  return *ParseIp("127.0.0.1", 1);
}
sockaddr_storage TcpStream::local() const {
  return peer();
}
int TcpStream::fd() const {
  return -1;
}

// `fd` is the number of the simulated port.
absl::StatusOr<std::unique_ptr<TcpListener>> TcpListener::AdoptFd(Loop& loop, int fd, int /*backlog*/,
                                                                  ListenerObserver* observer) {
  std::unique_ptr<TcpListener> listener(new TcpListener(loop, observer));
  const uint16_t port = handles().ports[listener.get()] = static_cast<uint16_t>(fd);
  Kernel::Get().ports[port].accept = [&loop, observer](std::shared_ptr<Socket> socket) {
    auto stream = std::make_unique<TcpStream>(loop);
    Attach(stream.get(), loop, &stream->observer_, std::move(socket));
    observer->OnAccept(std::move(stream));
  };
  return listener;
}

TcpListener::~TcpListener() {
  Kernel::Get().ports.erase(port());
  handles().ports.erase(this);
}

uint16_t TcpListener::port() const {
  return handles().ports.at(this);
}
int TcpListener::fd() const {
  return -1;
}

}  // namespace aurora::uv
