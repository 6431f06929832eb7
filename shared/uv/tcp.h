// TCP streams and listeners on a Loop. Source: libuv. Thread: the loop's. Memory: two allocations for each stream, none
// for a read or TryWrite.
// Lifetime: destroying a stream closes it. Writes under way are dropped, and their callbacks do not run. A stream may
// be destroyed inside any call of its observer. Errors: negative uv error numbers (uv_strerror) while data flows,
// Status when something is opened.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include <sys/uio.h>

#include "shared/uv/address.h"
#include "shared/uv/loop.h"

namespace aurora::uv {

class StreamObserver {
 public:
  virtual ~StreamObserver() = default;
  // The result of Connect: 0 or a negative uv error.
  virtual void OnConnected(int error) { (void)error; }
  // Returns memory for the next read; empty = the loop's shared buffer. kReadPadding readable bytes must follow the
  // memory. OnData is called right afterwards, or not at all.
  virtual std::span<char> ReadRoom() { return {}; }
  // `bytes` lies in the loop's shared buffer or in ReadRoom's memory. It is valid during the call and followed by
  // kReadPadding writable bytes.
  virtual void OnData(std::span<char> bytes) = 0;
  // The peer sent FIN. Reading has stopped; writing is still possible.
  virtual void OnEof() = 0;
  // Reading or writing failed. No further calls follow; destroy the stream.
  virtual void OnStreamError(int error) = 0;
  // The kernel has taken everything given to Write.
  virtual void OnDrained() {}
};

class TcpStream {
 public:
  explicit TcpStream(Loop& loop);
  ~TcpStream();
  TcpStream(const TcpStream&) = delete;
  TcpStream& operator=(const TcpStream&) = delete;

  // Null: events are dropped.
  void SetObserver(StreamObserver* observer) { observer_ = observer; }

  // Starts connecting; OnConnected follows, never inside this call. Returns a uv error if connecting cannot start.
  [[nodiscard]] int Connect(const sockaddr_storage& address);

  // Two streams that are connected to each other. Both are null if the process has no file descriptors left.
  static std::pair<std::unique_ptr<TcpStream>, std::unique_ptr<TcpStream>> Pair(Loop& loop);

  // Both may be called repeatedly.
  void StartRead();
  void StopRead();
  bool reading() const { return reading_; }

  // Writes what the kernel accepts now. Returns the number of bytes written, 0 if the kernel accepts nothing or earlier
  // Writes are queued, or a negative uv error.
  [[nodiscard]] ssize_t TryWrite(std::span<const iovec> slices);
  [[nodiscard]] ssize_t TryWrite(std::string_view bytes);
  // Queues bytes and takes ownership of them. `done` (may be null) is called from the loop with 0 or a uv error, unless
  // the stream is destroyed first.
  using WriteDone = void (*)(void* arg, int error);
  void Write(std::string bytes, WriteDone done = nullptr, void* arg = nullptr);
  size_t write_queue_bytes() const;
  // For a failed write. What the peer sent before it closed is delivered first, then its end or `error`.
  void FailAfterRead(int error);

  // Sends FIN after the queued writes.
  void Shutdown();
  // Closes with RST: the peer sees an abort, and no TIME_WAIT remains. Only destroy the stream afterwards.
  void Abort();

  void NoDelay(bool on);
  void KeepAlive(Duration idle);  // zero turns it off
  // Empty (family AF_UNSPEC) when not connected.
  sockaddr_storage peer() const;
  sockaddr_storage local() const;
  int fd() const;

 private:
  friend class TcpListener;
  struct WriteRequest;
  static void GiveReadBuffer(uv_handle_t* handle, size_t size, uv_buf_t* buffer);
  static void OnRead(uv_stream_t* handle, ssize_t count, const uv_buf_t* buffer);
  static void OnWritten(uv_write_t* request, int status);
  void FailOnce(int error);
  uv_stream_t* stream() const { return reinterpret_cast<uv_stream_t*>(handle_.get()); }

  Loop& loop_;
  Handle<uv_tcp_t> handle_;
  StreamObserver* observer_ = nullptr;
  bool connecting_ = false;
  bool reading_ = false;
  // The next read waits for the next iteration: it would find nothing, or this stream has had its share of this one.
  bool room_full_ = false;
  uint8_t full_reads_ = 0;  // So many reads in a row have filled their buffer.
  bool failed_ = false;  // OnStreamError was reported
};

class ListenerObserver {
 public:
  virtual ~ListenerObserver() = default;
  virtual void OnAccept(std::unique_ptr<TcpStream> stream) = 0;
  virtual void OnAcceptError(int error) { (void)error; }
};

class TcpListener {
 public:
  struct Options {
    std::string host = "127.0.0.1";  // an IP literal
    uint16_t port = 0;               // 0: the kernel chooses
    bool reuse_port = false;         // SO_REUSEPORT: several loops share the port
    int backlog = 1024;
  };
  // Errors: InvalidArgument (host), AlreadyExists (address in use), PermissionDenied, Unavailable.
  static absl::StatusOr<std::unique_ptr<TcpListener>> Open(Loop& loop, const Options& options,
                                                           ListenerObserver* observer);
  // Takes ownership of a bound socket, listening or not. The fd is closed on failure too.
  static absl::StatusOr<std::unique_ptr<TcpListener>> AdoptFd(Loop& loop, int fd, int backlog,
                                                              ListenerObserver* observer);
  // OK if no other socket listens there. It binds without SO_REUSEPORT and closes the socket again. With SO_REUSEPORT
  // alone, a second process would silently share the port. Always OK for port 0.
  static absl::Status Probe(const std::string& host, uint16_t port);

  ~TcpListener();
  TcpListener(const TcpListener&) = delete;
  TcpListener& operator=(const TcpListener&) = delete;

  // While paused, new connections wait in the kernel's backlog.
  void Pause();
  void Resume();

  uint16_t port() const;
  int fd() const;

 private:
  TcpListener(Loop& loop, ListenerObserver* observer) : loop_(loop), observer_(observer) {}
  absl::Status Listen(int backlog);
  void AcceptOne();

  Loop& loop_;
  ListenerObserver* const observer_;
  Handle<uv_tcp_t> handle_;
  bool paused_ = false;
  bool waiting_ = false;  // a connection was reported while paused
};

}  // namespace aurora::uv
