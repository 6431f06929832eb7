// Inbound: the request of an MCP client, and what its caller may use. Target: the server that it goes to.
// Thread: one loop. Pure. Lifetime: mcp::Exchange owns and fills both; its other parts only read them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "dataplane/filter/step.h"
#include "dataplane/mcp/gateway/directory/directory.h"
#include "dataplane/mcp/gateway/person/delegation.h"
#include "dataplane/proxy/admission/admission.h"
#include "dataplane/proxy/exchange/context.h"

namespace aurora::mcp {

struct Target {
  ServerPtr server;
  std::string tool;
  std::shared_ptr<const Listing> listing;  // of the server, if the call needs it
  Session session;                         // at the server
  bool bridged = false;
  bool counted = false;        // against limits, and in the usage table
  bool texts_changed = false;  // by a guardrail
};

struct Inbound {
  bool is_call() const { return message.method() == kCallTool; }
  // A stream without an end of its own.
  bool listens() const { return method == http::Method::kGet || message.method() == kListen; }
  // `server` belongs to the policy that has admitted the request.
  ServerPtr Share(const Server* server) const {
    return server == named.get() ? named : delegation.Of({admission.catalog().mcp, server});
  }

  std::string_view PathOf(const model::AuthKey& key) const;
  // These three use the loop's present policy.
  Access AccessNow(const Server& server) const;
  bool MayUseNow(const Server& server, std::string_view tool, std::string_view sha256) const;
  bool MayUseMethodNow(const Server& server, std::string_view name) const;

  std::string SessionPurpose() const;
  std::string SessionLine(std::string_view content) const;
  // The name in the directory of this caller's call with that id.
  std::string CallName(std::string_view id) const;

  steps::Request FilterInput(const Target& target, std::string_view texts) const;
  bool HasGuardrailsByTool(const Target& target) const;

  const exchange::Context& context;
  const routes::RouteInfo& route;
  const admission::Admission& admission;
  const model::UsageRecord& record;
  http::Method method = http::Method::kPost;
  ClientHeaders headers = {};
  std::string body = {};
  Message message = {};
  std::map<std::string, std::string> tasks = {};  // the signed ids in the message, by the server's own
  bool modern = false;
  ServerPtr named = nullptr;  // by the path; null: /mcp
  Delegation delegation = {};
};

}  // namespace aurora::mcp
