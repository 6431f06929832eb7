// mcp::Exchange: one HTTP request of an MCP client. Source: docs/mcp.md.
// On /mcp/NAME the message is relayed to that server. On /mcp this node is the server: it responds itself, and bridges
// tool calls. It does the same on /mcp/NAME for a client whose protocol generation the server does not speak.
// Thread: one loop. Pure. Memory: the request and one message of the server, counted in the budget for bodies.
// Always: no node keeps anything that a later message needs. A call is sent again only if the server has rejected its
// session. Every message of a server passes the guardrails and the filter of tool lists, on whichever stream it comes.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "dataplane/mcp/gateway/directory/directory.h"
#include "dataplane/proxy/exchange/filter_chain.h"
#include "dataplane/proxy/exchange/tracer.h"
#include "dataplane/proxy/handler/event_reader.h"
#include "dataplane/proxy/handler/handler.h"

namespace aurora::mcp {

// For protected-resource metadata (RFC 9728), which is served if both are set.
struct Options {
  std::string public_url;
  std::string issuer;
};

class Exchange final : public exchange::Handler, private Directory::Waiter {
 public:
  using Outbox = exchange::Outbox;

  Exchange(Deps deps, Directory& directory, const Options& options)
      : Handler(std::move(deps)), directory_(directory), options_(options) {}
  ~Exchange() override {
    if (!finished()) {  // else it has left
      directory_.Leave(*this, call_name_);
    }
  }

  void RequestBody(std::string_view bytes, Outbox& out) override;
  void RequestEnd(Outbox& out) override;
  void ClientClosed(Outbox& out) override;
  void UpstreamReady(bool reused, Outbox& out) override;
  void UpstreamFailed(exchange::UpstreamFailure failure, std::string_view detail, Outbox& out) override;
  void ResponseHead(const http::Head& head, Outbox& out) override;
  void ResponseBody(std::string_view bytes, Outbox& out) override;
  void ResponseEnd(bool reusable, Outbox& out) override;
  void Replied(int status, std::string_view body, Outbox& out) override;
  void ClientBlocked(Outbox& out) override;
  void ClientDrained(Outbox& out) override;

 private:
  using Rejected = admission::Rejected;
  using Rejection = admission::Rejection;
  enum class Phase : uint8_t {
    kReadBody,
    kAwaitList,
    kAsk,  // a guardrail checks the request
    kAwaitHub,
    kAwaitLimits,
    kAwaitSession,
    kDial,
    kAwaitHead,
    kRelay,
    kAwaitResume,
    kOwnStream,  // this node reports list changes
  };
  // What the request needs of the directory. Each is waited for at most once, in this order.
  enum class Need : uint8_t { kNothing, kGeneration, kList, kTool };

  // request.cc: from the headers to the decision who responds
  void Begin(const http::Head& head, Outbox& out) override;
  void AnswerMetadata(std::string_view path, Outbox& out);
  Rejected Admit(const http::Head& head);
  Rejected OpenSessionId();
  std::string SessionLine(std::string_view content) const;
  std::string SessionPurpose() const;
  void Route(Outbox& out);
  void Relay(Outbox& out);
  void CallTool(Outbox& out);
  bool FindListing(Outbox& out);
  bool AwaitLists(std::span<const ServerPtr> servers, Need need);
  ServerPtr Share(const Server* server) const { return {admission().catalog().mcp, server}; }
  std::string_view PathOf(const model::AuthKey& key) const;
  // By the loop's present policy.
  Access AccessNow(const Server& server) const;
  bool MayUseNow(const Server& server, std::string_view tool, std::string_view sha256) const;

  // own_server.cc: this node as the server
  void Serve(Outbox& out);
  void ServeRequest(Outbox& out);
  bool CheckEnvelope(Outbox& out);
  void Initialize(Outbox& out);
  void ListTools(Outbox& out);
  std::vector<ServerPtr> ServersInScope() const;
  std::string VisibleTools(std::span<const ServerPtr> servers);
  void Listen(Outbox& out);
  bool ToolsHaveChanged(std::span<const ServerPtr> servers);
  void TellChanges(Outbox& out);
  std::string SubscriptionMeta() const;
  std::string CallName(std::string_view id) const;

  // call.cc: from the guardrails to the server
  void Guard(Outbox& out);
  steps::Request FilterInput() const;
  bool HasGuardrailsByTool() const;
  Rejected CheckLateResults() const;
  void OnRequestFiltered(exchange::RequestFilters::Result filtered, Outbox& out);
  admission::Demand Demand() const;
  void Reserve(Outbox& out);
  void Connect(Outbox& out);
  ServerHeaders HeadersOfSession() const;
  std::string OwnTraceLines() const;
  void CancelAtServer();

  // response.cc: from the server to the client
  void Pump(Outbox& out);
  void TakeMessage(Outbox& out);
  void OnResponseFiltered(exchange::Filtered filtered, Outbox& out);
  void Deliver(Outbox& out);
  std::string PrivateResult();
  bool ReopenSession(Outbox& out);
  void OnServerDone(Outbox& out);
  void Write(std::string_view fields, std::string_view data, Outbox& out);
  void WatchServer();

  // resume.cc: the stream of a legacy server that has ended before the result
  void NoteResumePoint();
  bool MayResume() const;
  void OnEarlyEnd(Outbox& out);
  void AwaitResume();
  bool RetryResume();
  void DialToResume(Outbox& out);
  void SendResume(Outbox& out);
  void OnResumeHead(const http::Head& head, Outbox& out);

  // ending.cc
  void OnTick(Outbox& out) override;
  Instant Deadline() const override;
  Instant listen_end() const;
  void OnTimeout(Outbox& out);
  void OnPolicyChanged(Outbox& out) override;
  void Reject(const Rejection& rejection, Outbox& out) override;
  void Summarize(settlement::Ending& ending) override;
  void OnSettled() override;
  void Wake() override { Handler::Wake(); }
  void Cancel() override;
  // `what` continues "MCP server 'NAME' ".
  void Fail(std::string_view what, model::Outcome outcome, Outbox& out);
  void Block(const Rejection& rejection, Outbox& out);
  void RejectMessage(int status, ErrorCode code, std::string_view message, Outbox& out);
  // Ends the request with this message, which may be empty.
  void Respond(int status, std::string_view text, model::Outcome outcome, Outbox& out);
  void Ask(Phase phase, steps::Question question, Outbox& out);
  void Await(Phase phase, Duration timeout) {
    phase_ = phase;
    deadline_ = context().now + timeout;
  }

  bool server_is_legacy() const { return bridged_ ? listing_ != nullptr && !listing_->modern : !modern_; }
  bool is_call() const { return message_.method() == kCallTool; }
  // A stream without an end of its own.
  bool listens() const { return method_ == http::Method::kGet || message_.method() == kListen; }
  Duration age() const { return context().now - started_; }

  Directory& directory_;
  const Options& options_;
  Phase phase_ = Phase::kReadBody;
  Instant started_;
  Instant deadline_ = Instant::Never();

  // The request.
  http::Method method_ = http::Method::kPost;
  ClientHeaders headers_;
  std::string body_;
  Message message_;
  bool modern_ = false;
  ServerPtr named_;  // by the path; null: /mcp

  // Where it goes.
  Need need_ = Need::kNothing;
  Instant need_since_;
  ServerPtr server_;
  std::string tool_;
  std::shared_ptr<const Listing> listing_;  // of server_, if the call needs it
  bool bridged_ = false;
  bool counted_ = false;  // against limits, and in the usage table
  Session session_;       // at the server
  bool reopened_ = false;
  std::string own_id_;     // of a bridged call
  std::string call_name_;  // in the directory
  std::string bridged_body_;
  bool reused_ = false;
  bool sent_ = false;
  bool cancelled_ = false;  // by a later message of the client
  Instant sent_at_;

  exchange::RequestFilters filters_;
  exchange::ResponseFilters response_filters_;
  std::string texts_;  // what the filters check
  bool texts_changed_ = false;
  steps::PendingCall call_;  // of a request filter, or to the hub
  exchange::Tracer tracer_;

  // The response.
  int status_ = 0;
  std::string lines_;  // headers that this node adds
  exchange::EventReader reader_;
  exchange::Event event_;
  Message reply_;                           // of event_
  std::optional<model::Outcome> answered_;  // the client has its response
  std::string last_event_id_;               // of a legacy server
  Duration resume_after_ = Duration::Seconds(1);
  uint8_t resume_retries_ = 0;
  bool resumed_ = false;  // the server has the call, and further requests only read its stream
  bool client_blocked_ = false;
  // All that the visible tools depend on.
  struct ToolSources {
    std::shared_ptr<const Servers> servers;
    std::shared_ptr<const model::AuthKey> key;
    uint64_t list_changes = 0;
    bool operator==(const ToolSources&) const = default;
  };
  ToolSources tool_sources_;  // of tools_hash_
  size_t tools_hash_ = 0;     // of those that a listener was told of; 0: it does not want to know
  Instant tell_at_;           // not before
};

}  // namespace aurora::mcp
