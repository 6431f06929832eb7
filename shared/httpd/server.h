// Server: a small HTTP/1.1 server on a Loop, for metrics, health and the admin REST API. It handles whole requests, and
// responses that are whole or come in parts, with TLS if there is a certificate.
// Thread: the loop's. Bounds: Options; a body larger than body_max is answered 413; a client that leaves kUnreadMax of
// a response in parts unread is cut off. Errors: a malformed request is answered and the connection closed; the
// handler never sees it.
// Always: responses are sent in the order of their requests, whatever the order of completion. Each Responder answers
// at most once. Completing an exchange whose client has gone does nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "shared/http/message.h"
#include "shared/tls/context.h"
#include "shared/uv/loop.h"
#include "shared/uv/tcp.h"

namespace aurora::httpd {

// A copy of the request, which the handler may keep.
struct Request {
  http::Method method = http::Method::kOther;
  std::string method_text;
  std::string target;                                        // as received
  std::string path;                                          // before '?'
  std::string query;                                         // after '?'
  std::vector<std::pair<std::string, std::string>> headers;  // names in lower case
  std::string body;
  std::string peer;  // IP text

  // "" when absent. `name` in lower case.
  std::string_view Header(std::string_view name) const;
};

struct Response {
  int status = 200;
  std::string content_type = "text/plain; charset=utf-8";  // "" for none
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
};

class Server;

// What a client of a response in parts may have unread.
inline constexpr size_t kUnreadMax = size_t{4} << 20;

// The right to answer one request. It may be copied, and kept after the client has gone. On the loop's thread it may
// also be kept after the server was destroyed.
class Responder {
 public:
  Responder() = default;
  void Send(Response response) const;
  void Send(int status, std::string body) const;
  // Begins a response whose body comes in parts. The connection ends with it. False: the client has gone.
  bool Begin(Response head) const;
  bool Write(std::string part) const;
  void End() const;
  uint64_t id() const { return id_; }

 private:
  friend class Server;
  struct Link {
    Server* server;
  };
  Responder(std::shared_ptr<Link> link, uint64_t id) : link_(std::move(link)), id_(id) {}
  std::shared_ptr<Link> link_;
  uint64_t id_ = 0;
};

class Server : public uv::ListenerObserver {
 public:
  struct Options {
    std::string host = "127.0.0.1";
    uint16_t port = 0;
    size_t body_max = size_t{1} << 20;
    Duration head_timeout = Duration::Seconds(10);  // from a request's first byte to its last
    Duration idle_timeout = Duration::Seconds(75);
    size_t connections_max = 256;  // A further one replaces the oldest idle one, or else is closed at once.
    size_t pipeline_max =
        32;  // requests of one connection that wait for answers; with more, reading pauses
  };
  using Handler = absl::AnyInvocable<void(Request, Responder)>;

  // Destroy the server on the loop's thread, but not inside its handler.
  static absl::StatusOr<std::unique_ptr<Server>> Open(uv::Loop& loop, const Options& options,
                                                      Handler handler);
  ~Server() override;

  uint16_t port() const;
  size_t connection_count() const;

  // Applies to connections accepted from now on: they use TLS (null: plain HTTP). head_timeout limits the handshake.
  void SetCertificate(std::shared_ptr<tls::ServerContext> certificate);

  // Stops accepting, closes idle connections and lets running exchanges finish (with Connection: close). Calls
  // `drained` from the loop when none is left. Destroying the server closes the rest at once.
  void Drain(absl::AnyInvocable<void()> drained);

  // Answers an exchange by its id; false if it no longer exists. Responder::Send calls this.
  bool Complete(uint64_t id, Response response);
  // The same for a response in parts. `last`: nothing follows.
  bool Begin(uint64_t id, Response head);
  bool Write(uint64_t id, std::string part, bool last);

 private:
  struct State;
  class Connection;
  Server(uv::Loop& loop, const Options& options, Handler handler);
  void OnAccept(std::unique_ptr<uv::TcpStream> stream) override;
  Connection* ConnectionOf(uint64_t exchange_id) const;

  std::unique_ptr<State> state_;
};

}  // namespace aurora::httpd
