// What this node does as a client of MCP servers, one request after the other. Thread: one loop. Pure.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "dataplane/filter/step.h"
#include "dataplane/mcp/gateway/protocol/headers.h"

namespace aurora::mcp {

// Keeps its Servers alive.
using ServerPtr = std::shared_ptr<const Server>;

// A session at a legacy server.
struct Session {
  std::string id;       // "": the server has given none
  std::string version;  // "": there is no session
};

// Sends requests to one server, each after the reply to the one before.
class Dialogue : public steps::Calls {
 public:
  explicit Dialogue(ServerPtr server) : server_(std::move(server)) {}

  bool Next(steps::Call& call) final;
  bool OnReply(size_t id, const Reply& reply) final;

  // Sets the next request. Without a subclass it is the only one, and its reply is ignored.
  void Send(const ServerHeaders& headers, std::string_view body);

 protected:
  // Calls Send if a further request follows.
  virtual void Continue(const Reply& /*reply*/) {}
  // Finds the response in a reply. Returns what is wrong, as the predicate of a sentence about the server; "": nothing.
  std::string ReadResponse(const Reply& reply);
  const Message& response() const { return response_; }

 private:
  const ServerPtr server_;
  std::string request_;
  bool due_ = false;
  std::string text_;  // of response_
  Message response_;
};

// Opens a session: `initialize`, then `notifications/initialized`. It declares no capabilities, so that the server
// asks nothing of this node.
class Handshake : public Dialogue {
 public:
  using Dialogue::Dialogue;

  void Begin();
  // Valid when the dialogue has ended.
  const Session& session() const { return session_; }
  const std::string& error() const { return error_; }

 protected:
  void Continue(const Reply& reply) override;
  // False: the handshake has ended, with a session or with an error.
  bool ContinueHandshake(const Reply& reply);

 private:
  Session session_;
  std::string error_ = "did not respond in time";
};

}  // namespace aurora::mcp
