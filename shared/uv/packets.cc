#include "shared/uv/packets.h"

#include <cerrno>
#include <utility>

#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/base/check.h"
#include "shared/uv/socket_path.h"

namespace aurora::uv {
namespace {

constexpr int kPacketsPerTurn = 64;  // then other handles of the loop get their turn

int NewSocket() {
  return ::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

absl::Status Errno(const std::string& path) {
  return UvError(-errno, path);
}

// A closed poll handle must be gone from the loop before its descriptor is closed; uv_close does that at once.
void Close(Handle<uv_poll_t>& handle, int fd) {
  handle.reset();
  ::close(fd);
}

}  // namespace

PacketSocket::PacketSocket(Loop& loop, int fd, PacketObserver* observer)
    : fd_(fd),
      observer_(observer),
      buffer_(std::make_unique_for_overwrite<char[]>(kPacketBytesMax)),
      handle_(new uv_poll_t) {
  const int room = 4 * static_cast<int>(kPacketBytesMax);
  (void)::setsockopt(fd_, SOL_SOCKET, SO_SNDBUF, &room, sizeof room);  // the kernel's default is enough as well
  AURORA_CHECK(uv_poll_init(loop.raw(), handle_.get(), fd_) == 0);
  handle_->data = this;
  AURORA_CHECK(uv_poll_start(handle_.get(), UV_READABLE, OnReady) == 0);
}

PacketSocket::~PacketSocket() {
  Close(handle_, fd_);
}

absl::StatusOr<std::unique_ptr<PacketSocket>> PacketSocket::Connect(Loop& loop, const std::string& path,
                                                                    PacketObserver* observer) {
  const int fd = NewSocket();
  if (fd < 0 || !AttachToPath(::connect, fd, path)) {
    absl::Status failed = Errno(path);
    if (fd >= 0) {
      ::close(fd);
    }
    return failed;
  }
  return std::unique_ptr<PacketSocket>(new PacketSocket(loop, fd, observer));
}

bool PacketSocket::SendNow(std::string_view packet) const {
  return ::send(fd_, packet.data(), packet.size(), MSG_DONTWAIT | MSG_NOSIGNAL) == static_cast<ssize_t>(packet.size());
}

bool PacketSocket::Send(std::string_view packet) {
  if (packet.size() > kPacketBytesMax) {
    return false;
  }
  if (backlog_.empty()) {
    const bool sent = SendNow(packet);
    if (sent || !keeps_backlog_ || errno != EAGAIN) {
      return sent;
    }
    AURORA_CHECK(uv_poll_start(handle_.get(), UV_READABLE | UV_WRITABLE, OnReady) == 0);
  }
  if (backlog_bytes_ + packet.size() > kBacklogBytesMax) {
    return false;
  }
  backlog_bytes_ += backlog_.emplace_back(packet).size();
  return true;
}

void PacketSocket::SendBacklog() {
  while (!backlog_.empty() && (SendNow(backlog_.front()) || errno != EAGAIN)) {
    backlog_bytes_ -= backlog_.front().size();
    backlog_.pop_front();
  }
  if (backlog_.empty()) {
    AURORA_CHECK(uv_poll_start(handle_.get(), UV_READABLE, OnReady) == 0);
  }
}

void PacketSocket::OnReady(uv_poll_t* handle, int status, int events) {
  if ((events & UV_WRITABLE) != 0 && handle->data != nullptr) {
    static_cast<PacketSocket*>(handle->data)->SendBacklog();
  }
  for (int i = 0; i < kPacketsPerTurn && handle->data != nullptr; ++i) {  // null: an observer destroyed the socket
    auto* self = static_cast<PacketSocket*>(handle->data);
    const ssize_t size = status < 0 ? 0 : ::recv(self->fd_, self->buffer_.get(), kPacketBytesMax, MSG_DONTWAIT);
    if (size > 0) {
      self->observer_->OnPacket({self->buffer_.get(), static_cast<size_t>(size)});
    } else if (size < 0 && (errno == EAGAIN || errno == EINTR)) {
      return;
    } else {
      uv_poll_stop(handle);
      self->observer_->OnPacketsClosed();
      return;
    }
  }
}

PacketListener::PacketListener(Loop& loop, int fd, std::string path, Callbacks callbacks)
    : loop_(loop), fd_(fd), path_(std::move(path)), callbacks_(std::move(callbacks)), handle_(new uv_poll_t) {
  AURORA_CHECK(uv_poll_init(loop.raw(), handle_.get(), fd_) == 0);
  handle_->data = this;
  Watch();
}

void PacketListener::Watch() {
  const auto ready = [](uv_poll_t* handle, int, int) { static_cast<PacketListener*>(handle->data)->Accept(); };
  AURORA_CHECK(uv_poll_start(handle_.get(), UV_READABLE, ready) == 0);
}

void PacketListener::Accept() {
  const int accepted = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
  if (accepted >= 0) {
    callbacks_.accepted(std::unique_ptr<PacketSocket>(new PacketSocket(loop_, accepted, callbacks_.observer())));
  } else if (errno != EAGAIN) {  // without a free descriptor the connection stays queued, and the loop would spin
    uv_poll_stop(handle_.get());
    retry_.Start(Duration::Millis(100));
  }
}

PacketListener::~PacketListener() {
  Close(handle_, fd_);
  ::unlink(path_.c_str());
}

absl::StatusOr<std::unique_ptr<PacketListener>> PacketListener::Open(Loop& loop, const std::string& path,
                                                                     Callbacks callbacks) {
  ::unlink(path.c_str());  // left by a process that was killed
  const int fd = NewSocket();
  // No peer can connect before listen, so the socket is private whatever the umask is.
  if (fd < 0 || !AttachToPath(::bind, fd, path) || ::chmod(path.c_str(), 0600) != 0 || ::listen(fd, SOMAXCONN) != 0) {
    absl::Status failed = Errno(path);
    if (fd >= 0) {
      ::close(fd);
    }
    return failed;
  }
  return std::unique_ptr<PacketListener>(new PacketListener(loop, fd, path, std::move(callbacks)));
}

}  // namespace aurora::uv
