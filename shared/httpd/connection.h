// One client connection of a Server. It decodes requests, keeps the answers in order and closes connections that are
// too slow. Source: RFC 9112 9.3 (persistence, pipelining), 9.6 (lingering close). Internal to shared/httpd. Thread:
// the loop's.
// Bounds: Server::Options; reading pauses while more than 1 MiB of answers is unsent. Errors: a malformed or late
// request is answered in order (400, 408, 413, ...), then the connection closes.
// Always: slots_ holds the requests whose answers have not been written yet, oldest first.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "shared/http/decoder.h"
#include "shared/httpd/server.h"
#include "shared/tls/session.h"
#include "shared/uv/timer.h"

namespace aurora::httpd {

// Shared by all connections of one server.
struct Server::State {
  State(uv::Loop& l, const Options& o, Handler h);
  ~State();

  void Close(uint64_t connection_id);
  // Returns false if no connection is idle.
  bool CloseOldestIdle();

  uv::Loop& loop;
  const Options options;
  Handler handler;
  const http::Limits limits;
  http::HeadScratch scratch;
  std::shared_ptr<Responder::Link> link;
  std::shared_ptr<tls::ServerContext> certificate;
  std::unique_ptr<uv::TcpListener> listener;
  absl::flat_hash_map<uint64_t, std::unique_ptr<Connection>> connections;
  absl::flat_hash_map<uint64_t, uint64_t> connection_of;  // by exchange id
  uint64_t next_id = 1;                                   // next id for connections and exchanges
  bool draining = false;
  absl::AnyInvocable<void()> drained;
  uv::Timer drained_timer;
};

class Server::Connection : public uv::StreamObserver {
 public:
  Connection(State& state, uint64_t id, std::unique_ptr<uv::TcpStream> stream);

  // False: no TLS session could be made.
  bool Start();
  // Takes the answer to one of this connection's exchanges.
  void Answer(uint64_t exchange_id, Response response);
  // The same for a response in parts. False: the client reads too slowly, and the connection was closed.
  void Begin(uint64_t exchange_id, Response head);
  bool Write(uint64_t exchange_id, std::string part, bool last);
  // True if no request is in progress and no answer is due.
  bool idle() const;
  // Closes the socket. State::Close destroys the object later.
  void Release();

 private:
  struct Slot {
    uint64_t exchange_id;
    bool keep_alive;
    bool head_only;  // the request was a HEAD
    int minor_version;
    std::optional<Response> response;
    bool unfinished = false;  // more parts of the body will come
    bool begun = false;       // the head of a response in parts was sent
  };
  enum class Phase : uint8_t {
    kOpen,
    kNoMoreRequests,  // after Connection: close, an error or the client's FIN; only answers are sent
    kLingering,       // everything was sent; waiting for the client's FIN
    kClosed,
  };

  void OnData(std::span<char> bytes) override;
  void OnEof() override;
  void OnStreamError(int error) override;
  void OnDrained() override;

  void OnCiphertext(std::string_view bytes);
  // The client sends no more, but may still read.
  void ClientDone();
  Slot* Find(uint64_t exchange_id);
  void Send(std::string bytes);
  void Process(std::string_view in);
  void BeginRequest();
  void EndRequest();
  bool BodyFits(size_t more);
  void Refuse(int status, std::string_view text);
  void Flush();
  void Resume();
  void Finish();
  void Close();
  bool Blocked() const;
  void ArmTimer();
  void OnTimer();
  std::string Serialise(const Slot& slot, bool close) const;

  State& state_;
  const uint64_t id_;
  std::unique_ptr<uv::TcpStream> stream_;
  std::unique_ptr<tls::Session> tls_;  // null: plain HTTP
  http::Decoder decoder_;
  uv::Timer timer_;
  Phase phase_ = Phase::kOpen;
  bool processing_ = false;
  bool timing_request_ = false;
  bool owes_continue_ = false;
  bool client_done_ = false;  // the client's FIN has arrived
  bool stream_ended_ = false;  // the socket has reported its end
  Request request_;
  bool request_keep_alive_ = true;
  int request_minor_ = 1;
  std::deque<Slot> slots_;
  std::string held_input_;  // arrived while blocked
};

}  // namespace aurora::httpd
