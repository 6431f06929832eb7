#include "shared/uv/tcp.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <utility>

#include "shared/base/check.h"

namespace aurora::uv {
namespace {

// To join a few small slices costs less than the kernel's checks of each.
ssize_t Send(int fd, std::span<const iovec> slices) {
  constexpr size_t kJoinedBytesMax = 2048;
  if (slices.size() == 1) {
    return ::send(fd, slices[0].iov_base, slices[0].iov_len, MSG_NOSIGNAL);
  }
  size_t bytes = 0;
  for (const iovec& slice : slices) {
    bytes += slice.iov_len;
  }
  if (bytes > kJoinedBytesMax) {
    msghdr message{};
    message.msg_iov = const_cast<iovec*>(slices.data());
    message.msg_iovlen = std::min<size_t>(slices.size(), IOV_MAX);
    return ::sendmsg(fd, &message, MSG_NOSIGNAL);
  }
  std::array<char, kJoinedBytesMax> joined;
  char* end = joined.data();
  for (const iovec& slice : slices) {
    end = std::copy_n(static_cast<const char*>(slice.iov_base), slice.iov_len, end);
  }
  return ::send(fd, joined.data(), bytes, MSG_NOSIGNAL);
}

// As uv_try_write, whose write and writev reach the socket through the kernel's layer for files (ADR 0022).
ssize_t SendSlices(int fd, std::span<const iovec> slices) {
  const ssize_t sent = Send(fd, slices);
  if (sent >= 0) {
    return sent;
  }
  return errno == EAGAIN || errno == ENOBUFS || errno == EINTR ? 0 : uv_translate_sys_error(errno);
}

}  // namespace

struct TcpStream::WriteRequest {
  uv_write_t request;
  std::string bytes;
  WriteDone done;
  void* arg;
};

TcpStream::TcpStream(Loop& loop) : loop_(loop) {
  handle_.reset(new uv_tcp_t);
  AURORA_CHECK(uv_tcp_init(loop.raw(), handle_.get()) == 0);
  handle_->data = this;
}

TcpStream::~TcpStream() = default;

std::pair<std::unique_ptr<TcpStream>, std::unique_ptr<TcpStream>> TcpStream::Pair(Loop& loop) {
  int fds[2];
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) != 0) {
    return {};
  }
  std::pair streams{std::make_unique<TcpStream>(loop), std::make_unique<TcpStream>(loop)};
  AURORA_CHECK(uv_tcp_open(streams.first->handle_.get(), fds[0]) == 0);
  AURORA_CHECK(uv_tcp_open(streams.second->handle_.get(), fds[1]) == 0);
  return streams;
}

int TcpStream::Connect(const sockaddr_storage& address) {
  loop_.AssertInThread();
  auto request = std::make_unique<uv_connect_t>();
  const int error =
      uv_tcp_connect(request.get(), handle_.get(), reinterpret_cast<const sockaddr*>(&address),
                     [](uv_connect_t* raw, int status) {
                       const std::unique_ptr<uv_connect_t> done(raw);
                       auto* self = static_cast<TcpStream*>(done->handle->data);
                       if (self != nullptr) {
                         self->connecting_ = false;
                       }
                       if (self != nullptr && self->observer_ != nullptr) {
                         self->observer_->OnConnected(status);
                       }
                     });
  if (error == 0) {
    connecting_ = true;
    (void)request.release();  // the callback frees it
  }
  return error;
}

void TcpStream::StartRead() {
  if (reading_ || failed_ || handle_ == nullptr) {
    return;
  }
  reading_ = uv_read_start(stream(), GiveReadBuffer, OnRead) == 0;
}

void TcpStream::StopRead() {
  if (reading_ && handle_ != nullptr) {
    uv_read_stop(stream());
    reading_ = false;
  }
}

void TcpStream::GiveReadBuffer(uv_handle_t* handle, size_t, uv_buf_t* buffer) {
  auto* self = static_cast<TcpStream*>(handle->data);
  if (self != nullptr && self->observer_ != nullptr) {
    if (std::exchange(self->room_full_, false)) {  // libuv then reports UV_ENOBUFS and reads later
      buffer->base = nullptr;
      buffer->len = 0;
      return;
    }
    if (const std::span<char> room = self->observer_->ReadRoom(); !room.empty()) {
      buffer->base = room.data();
      buffer->len = room.size();
      return;
    }
  }
  buffer->base = static_cast<Loop*>(handle->loop->data)->read_buffer();
  buffer->len = kReadBytesMax;
}

void TcpStream::OnRead(uv_stream_t* handle, ssize_t count, const uv_buf_t* buffer) {
  auto* self = static_cast<TcpStream*>(handle->data);
  // UV_ENOBUFS answers GiveReadBuffer. An end may come without a buffer as well, if the peer has reset the connection.
  if (count == 0 || count == UV_ENOBUFS || self == nullptr || self->observer_ == nullptr) {
    return;
  }
  if (count > 0) {
    // libuv would read 32 times, and a fast sender would keep all other connections waiting for as long.
    constexpr uint8_t kReadsMax = 4;
    const bool full = static_cast<size_t>(count) == buffer->len;
    self->full_reads_ = full ? static_cast<uint8_t>((self->full_reads_ + 1) % kReadsMax) : uint8_t{0};
    self->room_full_ = full && (buffer->base != self->loop_.read_buffer() || self->full_reads_ == 0);
    self->observer_->OnData({buffer->base, static_cast<size_t>(count)});
    return;  // the callback may have destroyed this object
  }
  self->StopRead();
  if (count == UV_EOF) {
    self->observer_->OnEof();
    return;
  }
  self->FailOnce(static_cast<int>(count));
}

void TcpStream::FailOnce(int error) {
  if (std::exchange(failed_, true) || observer_ == nullptr) {
    return;
  }
  StopRead();
  observer_->OnStreamError(error);
}

void TcpStream::FailAfterRead(int error) {
  uv_stream_t* const handle = stream();
  while (handle != nullptr && !failed_ && observer_ != nullptr) {
    char* const buffer = loop_.read_buffer();
    const ssize_t count = ::recv(fd(), buffer, kReadBytesMax, MSG_DONTWAIT);
    if (count < 0) {
      break;
    }
    if (count == 0) {
      StopRead();
      observer_->OnEof();
      return;
    }
    observer_->OnData({buffer, static_cast<size_t>(count)});
    if (handle->data == nullptr) {
      return;  // the observer has destroyed this object
    }
  }
  FailOnce(error);
}

ssize_t TcpStream::TryWrite(std::span<const iovec> slices) {
  if (handle_ == nullptr) {
    return UV_ECANCELED;
  }
  if (connecting_ || handle_->write_queue_size != 0) {  // earlier bytes go first
    return 0;
  }
  int fd = -1;
  if (const int error = uv_fileno(reinterpret_cast<uv_handle_t*>(handle_.get()), &fd); error != 0) {
    return error;
  }
  return uv_is_writable(stream()) != 0 ? SendSlices(fd, slices) : ssize_t{UV_EPIPE};
}

ssize_t TcpStream::TryWrite(std::string_view bytes) {
  const iovec slice{const_cast<char*>(bytes.data()), bytes.size()};
  return TryWrite({&slice, 1});
}

void TcpStream::Write(std::string bytes, WriteDone done, void* arg) {
  loop_.AssertInThread();
  if (handle_ == nullptr) {
    return;
  }
  auto write = std::make_unique<WriteRequest>();
  write->bytes = std::move(bytes);
  write->done = done;
  write->arg = arg;
  write->request.data = write.get();
  const uv_buf_t buffer{write->bytes.data(), write->bytes.size()};
  if (uv_write(&write->request, stream(), &buffer, 1, OnWritten) == 0) {
    (void)write.release();  // OnWritten frees it
    return;
  }
  // This only happens on a stream that is not connected; reads have reported the reason.
  failed_ = true;
}

void TcpStream::OnWritten(uv_write_t* request, int status) {
  const std::unique_ptr<WriteRequest> write(static_cast<WriteRequest*>(request->data));
  // The handle's data is null if the stream was destroyed, also by `done`. The handle itself lives until this function
  // returns.
  uv_stream_t* const handle = request->handle;
  if (handle->data == nullptr) {
    return;
  }
  if (write->done != nullptr) {
    write->done(write->arg, status);
  }
  auto* self = static_cast<TcpStream*>(handle->data);
  if (self == nullptr) {
    return;
  }
  if (status != 0) {
    self->FailAfterRead(status);
  } else if (handle->write_queue_size == 0 && self->observer_ != nullptr && !self->failed_) {
    self->observer_->OnDrained();
  }
}

size_t TcpStream::write_queue_bytes() const {
  return handle_ == nullptr ? 0 : uv_stream_get_write_queue_size(stream());
}

void TcpStream::Shutdown() {
  if (handle_ == nullptr) {
    return;
  }
  auto request = std::make_unique<uv_shutdown_t>();
  const int error = uv_shutdown(request.get(), stream(), [](uv_shutdown_t* raw, int) {
    delete raw;  // reading will report the failure
  });
  if (error == 0) {
    (void)request.release();
  }
}

void TcpStream::Abort() {
  if (handle_ == nullptr) {
    return;
  }
  handle_->data = nullptr;
  reading_ = false;
  const int error = uv_tcp_close_reset(
      handle_.get(), [](uv_handle_t* closed) { delete reinterpret_cast<uv_tcp_t*>(closed); });
  if (error == 0) {
    (void)handle_.release();
  } else {
    handle_.reset();  // a stream that is shutting down cannot be reset, so close it normally
  }
}

void TcpStream::NoDelay(bool on) {
  if (handle_ != nullptr) {
    uv_tcp_nodelay(handle_.get(), on ? 1 : 0);
  }
}

void TcpStream::KeepAlive(Duration idle) {
  if (handle_ != nullptr) {
    const auto seconds = static_cast<unsigned>(std::max<int64_t>(0, idle.millis() / 1000));
    uv_tcp_keepalive(handle_.get(), seconds > 0 ? 1 : 0, seconds);
  }
}

sockaddr_storage TcpStream::peer() const {
  sockaddr_storage address{};
  int size = sizeof(address);
  if (handle_ == nullptr ||
      uv_tcp_getpeername(handle_.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return {};
  }
  return address;
}

sockaddr_storage TcpStream::local() const {
  sockaddr_storage address{};
  int size = sizeof(address);
  if (handle_ == nullptr ||
      uv_tcp_getsockname(handle_.get(), reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return {};
  }
  return address;
}

int TcpStream::fd() const {
  uv_os_fd_t fd = -1;
  if (handle_ != nullptr) {
    uv_fileno(reinterpret_cast<const uv_handle_t*>(handle_.get()), &fd);
  }
  return fd;
}

}  // namespace aurora::uv
