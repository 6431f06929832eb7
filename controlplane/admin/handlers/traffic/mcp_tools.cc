// The tools of MCP servers. The data plane asks the servers, because it has their credentials and their connections.
#include <algorithm>

#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/listing.h"
#include "controlplane/admin/sums/words.h"
#include "controlplane/admin/usage/data_plane.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/service/on_worker.h"
#include "shared/protojson/protojson.h"

namespace aurora::admin {
namespace {

// A server without a matching tool stays, because its health is part of the result.
void KeepMatchingTools(const sums::Words& words, v1::ListMcpToolsResponse* out) {
  for (v1::McpServerState& server : *out->mutable_servers()) {
    const auto differs = [&](const v1::McpTool& tool) {
      return !words.AreIn(server.name() + " " + tool.name() + " " + tool.merged_name() + " " + tool.state() + " " +
                          tool.description());
    };
    auto& tools = *server.mutable_tools();
    tools.erase(std::remove_if(tools.begin(), tools.end(), differs), tools.end());
  }
}

}  // namespace

void TrafficCalls::Handle(const Caller& /*caller*/, const v1::ListMcpToolsRequest& r,
                          Reply<v1::ListMcpToolsResponse> reply) {
  using Response = v1::ListMcpToolsResponse;
  const std::string& name = r.server();
  absl::Status valid = name.empty() ? absl::OkStatus() : kinds::CheckSegment("server", name);
  valid.Update(CheckSearch(r.search()));
  if (!valid.ok()) {
    reply(std::move(valid));
    return;
  }
  const auto ask = [&config = *deps_.config, name, words = sums::Words(r.search())]() -> absl::StatusOr<Response> {
    v1::DataPlaneCall call;
    call.set_list_mcp_tools(name);
    AURORA_ASSIGN_OR_RETURN(const std::string json, traffic::CallDataPlane(config, call));
    Response out;
    AURORA_RETURN_IF_ERROR(protojson::FromJsonText(json, &out).status());
    if (!name.empty() && out.servers().empty()) {
      return NotFound("the data plane of this node uses no MCP server " + kinds::Quote(name) + "; is it disabled?");
    }
    KeepMatchingTools(words, &out);
    return out;
  };
  OnWorker<Response>(trials_, std::move(reply), ask);
}

}  // namespace aurora::admin
