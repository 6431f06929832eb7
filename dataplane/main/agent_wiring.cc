#include "dataplane/main/agent_wiring.h"

#include "shared/log/log.h"

namespace aurora::server {

AgentWiring::AgentWiring(const config::Server& server, const Workers& workers, const MeteringWiring& metering,
                         ControlCalls& calls)
    : server_(server), workers_(workers), metering_(metering) {
  calls.Add(DataPlaneCall::kListMcpTools, std::bind_front(&AgentWiring::ServeMcpTools, this));
}

void AgentWiring::Wire(Worker::Options& worker) {
  Handlers::Options& options = worker.handlers;
  const std::string& issuer = server_.sign_in.enabled ? server_.public_url : server_.jwt.issuer;
  options.mcp = {server_.public_url, server_.jwt.enabled() ? issuer : ""};
  options.on_mcp_health = [this](const std::string& name, const std::string& problem) {
    ReportMcpHealth(name, problem);
  };
  options.sockets.message_bytes_max = static_cast<size_t>(server_.limits.websocket_message_max_bytes);
  options.sockets.sessions_max = server_.limits.websocket_sessions_max;
  options.sockets.drain_timeout = server_.drain_timeout;
  options.sockets.count = [this](int64_t change) { return socket_count_ += change; };
}

// Runs on every loop, so only changes are reported.
void AgentWiring::ReportMcpHealth(const std::string& name, const std::string& problem) {
  {
    const std::lock_guard lock(mutex_);
    if (problem.empty() ? failing_mcp_servers_.erase(name) == 0 : !failing_mcp_servers_.insert(name).second) {
      return;
    }
  }
  const std::string type = problem.empty() ? "mcp_server_working" : "mcp_server_failing";
  const std::string text =
      "MCP server " + name + (problem.empty() ? " lists its tools again" : " fails to list its tools: it " + problem);
  problem.empty() ? log::Info(text, {{"event", type}}) : log::Warn(text, {{"event", type}});
  metering_.writer().SaveEvent(problem.empty() ? "info" : "warning", type, text);
}

void AgentWiring::ServeMcpTools(const DataPlaneCall& call, const channel::Reply& reply) const {
  Worker* const worker = &workers_.first();
  worker->Post([worker, name = call.list_mcp_tools(), reply] {
    worker->state().Refresh();
    worker->handlers().ReportMcpTools(name, reply);
  });
}

}  // namespace aurora::server
