// AgentWiring: agent traffic. It passes on the settings of MCP and WebSocket, counts the sessions of all loops, reports
// MCP servers that fail, and serves /mcp/tools.
// Thread: the main thread; the loops call what Wire gives them. Bounds: one name for each failing server. Errors: 403
// for a caller on another machine.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>
#include <set>
#include <string>

#include "dataplane/main/metering_wiring.h"
#include "dataplane/main/ops_routes.h"
#include "dataplane/main/workers.h"
#include "shared/config/config.h"

namespace aurora::server {

class AgentWiring {
 public:
  AgentWiring(const config::Server& server, const Workers& workers, const MeteringWiring& metering, OpsRoutes& routes);

  void Wire(Worker::Options& worker);

 private:
  void ReportMcpHealth(const std::string& name, const std::string& problem);
  void ServeMcpTools(const httpd::Request& request, const httpd::Responder& responder) const;

  const config::Server& server_;
  const Workers& workers_;
  const MeteringWiring& metering_;
  const OpsRoutes& routes_;
  std::atomic<int64_t> socket_count_ = 0;  // WebSocket sessions of all loops
  std::mutex mutex_;
  std::set<std::string> failing_mcp_servers_;  // guarded by mutex_
};

}  // namespace aurora::server
