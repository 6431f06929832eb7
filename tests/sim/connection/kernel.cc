#include "tests/sim/connection/kernel.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "shared/base/check.h"

namespace aurora::connsim {
namespace {
// The simulated classes of shared/uv have no other way to it.
// NOLINTNEXTLINE(cppcoreguidelines-avoid-non-const-global-variables)
Kernel* current_kernel = nullptr;
}  // namespace

Kernel::Kernel(uint64_t seed, const KernelOptions& kernel_options) : options(kernel_options), rng(seed) {
  AURORA_CHECK(std::exchange(current_kernel, this) == nullptr);
}

Kernel::~Kernel() {
  heap_.clear();
  current_kernel = nullptr;
}

Kernel& Kernel::Get() {
  return *current_kernel;
}

void Kernel::After(Duration delay, std::function<void()> event) {
  heap_.push_back({now_ + std::max(delay, Duration()), ++scheduled_, std::move(event)});
  std::push_heap(heap_.begin(), heap_.end(), Later);
}

bool Kernel::Step() {
  if (heap_.empty()) {
    return false;
  }
  std::pop_heap(heap_.begin(), heap_.end(), Later);
  const Event event = std::move(heap_.back());
  heap_.pop_back();
  now_ = event.at;
  ++events;
  event.run();
  // Events that are close together sometimes share an iteration, as on a busy loop.
  if (heap_.empty() || heap_.front().at - now_ > Duration::Millis(3) || !rng.OneIn(4)) {
    EndIteration();
  }
  return true;
}

void Kernel::EndIteration() {
  for (size_t i = 0; i < after_iteration.size(); ++i) {  // NOLINT(modernize-loop-convert): a call may change the list
    after_iteration[i].second();
  }
}

void Socket::Join(Socket& a, Socket& b) {
  a.peer_ = b.weak_from_this();
  b.peer_ = a.weak_from_this();
}

void Socket::Connect(uint16_t port) {
  Kernel& kernel = Kernel::Get();
  kernel.After(kernel.UpTo(Duration::Millis(2)), [self = shared_from_this(), port, &kernel] {
    if (self->observer() == nullptr) {
      return;
    }
    const auto found = kernel.ports.find(port);
    const Kernel::Admit admit = found == kernel.ports.end() ? Kernel::Admit::kRefuse
                                : found->second.admit       ? found->second.admit()
                                                            : Kernel::Admit::kAccept;
    if (admit == Kernel::Admit::kAccept) {
      const auto other = std::make_shared<Socket>();
      Join(*self, *other);
      kernel.accepted.emplace(port, other);
      found->second.accept(other);
      self->observer()->OnConnected(0);
    } else if (admit == Kernel::Admit::kRefuse) {
      self->observer()->OnConnected(UV_ECONNREFUSED);
    }
  });
}

void Socket::Wake() {
  if (closed_ || std::exchange(awake_, true)) {
    return;
  }
  Kernel& kernel = Kernel::Get();
  kernel.After(kernel.UpTo(Duration::Micros(20)), [self = shared_from_this()] {
    self->awake_ = false;
    self->Flush();
    self->Read();
  });
}

void Socket::SetReading(bool reading) {
  reading_ = reading && !failed_;
  if (reading_ && (!inbox_.empty() || got_fin_ || got_reset_)) {
    Wake();
  }
}

ssize_t Socket::Transmit(std::string_view bytes) {
  if (got_reset_ || closed_) {
    return UV_EPIPE;
  }
  const std::shared_ptr<Socket> other = peer();
  if (other == nullptr || other->closed_) {  // the first write succeeds, and provokes the reset
    got_reset_ = true;
    Wake();
    return static_cast<ssize_t>(bytes.size());
  }
  const size_t size = std::min(bytes.size(), Kernel::Get().options.socket_bytes - other->inbox_.size());
  other->inbox_ += bytes.substr(0, size);
  if (size > 0 && other->reading_) {
    other->Wake();
  }
  return static_cast<ssize_t>(size);
}

ssize_t Socket::TryWrite(std::string_view bytes) {
  return queue_.empty() ? Transmit(bytes) : 0;
}

void Socket::Write(std::string bytes, uv::TcpStream::WriteDone done, void* arg) {
  queued_bytes_ += bytes.size();
  queue_.push_back({std::move(bytes), 0, done, arg});
  Wake();
}

void Socket::Flush() {
  while (!closed_ && !queue_.empty()) {
    Queued& front = queue_.front();
    const ssize_t sent = Transmit(std::string_view(front.bytes).substr(front.sent));
    if (sent < 0) {
      queue_.clear();
      queued_bytes_ = 0;
      FailAfterRead(static_cast<int>(sent));
      return;
    }
    front.sent += static_cast<size_t>(sent);
    queued_bytes_ -= static_cast<size_t>(sent);
    if (front.sent < front.bytes.size()) {
      return;
    }
    const Queued written = std::move(front);
    queue_.pop_front();
    if (written.done != nullptr) {
      written.done(written.arg, 0);
    }
    if (queue_.empty() && observer() != nullptr && !failed_) {
      observer()->OnDrained();
    }
  }
  if (const std::shared_ptr<Socket> other = peer(); std::exchange(shuts_down_, false) && other != nullptr) {
    other->got_fin_ = true;
    other->Wake();
  }
}

void Socket::Read() {
  if (!reading_ || observer() == nullptr) {
    return;
  }
  if (!inbox_.empty()) {
    Deliver();
    SetReading(reading_);
  } else if (got_fin_) {
    reading_ = false;
    observer()->OnEof();
  } else if (got_reset_) {
    Fail(UV_ECONNRESET);
  }
}

void Socket::Deliver() {
  constexpr size_t kSmallReadsUntil = 4096;  // more of them would only cost time
  const size_t most = read_bytes_ < kSmallReadsUntil ? read_bytes_max : std::max<size_t>(read_bytes_max, 4096);
  const std::span<char> room = observer()->ReadRoom();
  const size_t size =
      std::min({inbox_.size(), 1 + Kernel::Get().rng.Below(most), room.empty() ? inbox_.size() : room.size()});
  // Each read has memory of its own, so that AddressSanitizer reports a view that is kept beyond the callback.
  const bool shared = room.empty() || room.data() == shared_buffer;
  std::string own(shared ? size + uv::kReadPadding : 0, '#');
  char* const bytes = shared ? own.data() : room.data();
  std::memcpy(bytes, inbox_.data(), size);
  inbox_.erase(0, size);
  read_bytes_ += size;
  if (const std::shared_ptr<Socket> other = peer(); other != nullptr) {
    if (other->on_taken) {
      other->on_taken(size);
    }
    if (!other->queue_.empty()) {
      other->Wake();
    }
  }
  observer()->OnData({bytes, size});
  explicit_bzero(own.data(), own.size());
}

void Socket::FailAfterRead(int error) {
  const std::shared_ptr<Socket> self = shared_from_this();
  while (observer() != nullptr && !failed_ && !inbox_.empty()) {
    Deliver();
  }
  if (got_fin_ && observer() != nullptr && !failed_) {
    reading_ = false;
    observer()->OnEof();
  } else {
    Fail(error);
  }
}

void Socket::Fail(int error) {
  reading_ = false;
  if (!std::exchange(failed_, true) && observer() != nullptr) {
    observer()->OnStreamError(error);
  }
}

void Socket::Shutdown() {
  shuts_down_ = true;
  Wake();
}

void Socket::End(bool reset) {
  if (std::exchange(closed_, true)) {
    return;
  }
  queue_.clear();
  queued_bytes_ = 0;
  if (const std::shared_ptr<Socket> other = peer(); other != nullptr) {
    (reset ? other->got_reset_ : other->got_fin_) = true;
    other->Wake();
  }
}

void Socket::Sever() {
  for (const std::shared_ptr<Socket>& end : {shared_from_this(), peer()}) {
    if (end != nullptr) {
      end->got_reset_ = true;
      end->Wake();
    }
  }
}

}  // namespace aurora::connsim
