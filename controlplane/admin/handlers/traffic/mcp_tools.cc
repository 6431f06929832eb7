// The tools of MCP servers. The data plane asks the servers, because it has their credentials and their connections.
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/on_worker.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {

void Handlers::Handle(const Caller& /*caller*/, const v1::ListMcpToolsRequest& r,
                      Reply<v1::ListMcpToolsResponse> reply) {
  using Response = v1::ListMcpToolsResponse;
  const std::string& name = r.server();
  if (absl::Status valid = name.empty() ? absl::OkStatus() : kinds::CheckSegment("server", name); !valid.ok()) {
    reply(std::move(valid));
    return;
  }
  const auto ask = [listen = deps_.config->metrics.dataplane_listen, name]() -> absl::StatusOr<Response> {
    const std::string lines = name.empty() ? "" : "x-aurora-server: " + name + "\r\n";
    AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::AskDataPlane(listen, "/mcp/tools", "POST", lines));
    Response out;
    AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
    if (!name.empty() && out.servers().empty()) {
      return NotFound("the data plane of this node uses no MCP server " + kinds::Quote(name) + "; is it disabled?");
    }
    return out;
  };
  OnWorker<Response>(*trials_, std::move(reply), ask);
}

}  // namespace aurora::admin
