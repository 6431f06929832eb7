// Process, agent traffic: the settings of MCP and WebSocket, and what operators are told of MCP servers.
#include "dataplane/main/process.h"
#include "shared/config/hostport.h"
#include "shared/log/log.h"

namespace aurora::server {

Handlers::Options Process::HandlerOptions() {
  const config::Server& server = config_.server;
  Handlers::Options options;
  options.mcp = {server.public_url, server.jwt.enabled() ? server.jwt.issuer : ""};
  options.on_mcp_health = [this](const std::string& name, const std::string& problem) { TellMcpHealth(name, problem); };
  options.sockets.message_bytes_max = static_cast<size_t>(server.limits.websocket_message_max_bytes);
  options.sockets.sessions_max = server.limits.websocket_sessions_max;
  options.sockets.count = [this](int64_t change) { return socket_count_ += change; };
  return options;
}

// Runs on every loop, so only changes are told.
void Process::TellMcpHealth(const std::string& name, const std::string& problem) {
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
  metering_->SaveEvent(problem.empty() ? "info" : "warning", type, text);
}

void Process::AnswerMcpTools(const httpd::Request& request, const httpd::Responder& responder) {
  if (!config::IsLoopbackHost(request.peer) || request.method != http::Method::kPost) {
    responder.Send(403, "this is for the control plane of this machine\n");
    return;
  }
  Worker* const worker = workers_.front().get();
  worker->Post([worker, name = std::string(request.Header("x-aurora-server")), done = AnswerLater(responder)] {
    worker->state().Refresh();
    worker->handlers().ReportMcpTools(name, done);
  });
}

}  // namespace aurora::server
