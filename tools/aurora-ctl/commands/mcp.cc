// The tools of MCP servers, and their pins.
#include <algorithm>
#include <map>
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/config/value.h"
#include "shared/policyfile/form.h"
#include "shared/protojson/protojson.h"
#include "shared/schema/kinds.h"
#include "tools/aurora-ctl/apply.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/exit_codes.h"
#include "tools/aurora-ctl/flags.h"

namespace aurora::ctl {
namespace {

using Json = nlohmann::ordered_json;
using Pins = std::map<std::string, std::string>;

grpc::Status AskForTools(Session& session, const std::string& server, const std::string& search,
                         v1::ListMcpToolsResponse* response) {
  v1::ListMcpToolsRequest request;
  request.set_search(search);
  request.set_server(server);
  return session.Call(request, response);
}

// Returns what is wrong; "": nothing.
std::string AddPins(const v1::McpServerState& state, const std::vector<std::string>& wanted, Pins& pins) {
  Pins listed;
  for (const v1::McpTool& tool : state.tools()) {
    if (!tool.sha256().empty()) {
      listed[tool.name()] = tool.sha256();
    }
  }
  if (wanted.empty()) {
    pins = listed;
  }
  for (const std::string& one : wanted) {
    const std::string name = listed.contains(one) ? one : one.substr(0, one.rfind('='));
    if (!listed.contains(name)) {
      return "the server lists no tool " + config::Quoted(name) + "; see aurora-ctl mcp-servers tools " + state.name();
    }
    if (name != one && one != name + "=" + listed[name]) {
      return "tool " + config::Quoted(name) + " has another definition now; review it again";
    }
    pins[name] = listed[name];
  }
  return "";
}

// `server` "": all.
int McpTools(Session& session, const std::string& server, const std::string& search) {
  v1::ListMcpToolsResponse response;
  if (const grpc::Status status = AskForTools(session, server, search, &response); !status.ok()) {
    return session.Fail(status);
  }
  Json rows = Json::array();
  bool working = true;
  for (const v1::McpServerState& state : response.servers()) {
    for (const v1::McpTool& tool : state.tools()) {
      rows.push_back(protojson::ToJson(tool));
      rows.back()["server"] = state.name();
    }
    for (const std::string& warning : state.warnings()) {
      session.err << "aurora-ctl: " << state.name() << ": " << config::Quoted(warning) << "\n";
    }
    if (!state.error().empty()) {
      session.err << "aurora-ctl: MCP server " << state.name() << " " << state.error() << "\n";
      working = false;
    }
  }
  Print(session.out, session.format, protojson::ToJson(response), rows,
        {{"SERVER", "server"},
         {"TOOL", "name"},
         {"STATE", "state"},
         {"SHA256", "sha256", true},
         {"DESCRIPTION", "description"}});
  return working ? kOk : kError;
}

int McpApprove(Session& session, const std::string& server, const std::vector<std::string>& tools,
               const WriteFlags& write) {
  const std::string kind(schema::kMcpServer);
  v1::ListMcpToolsResponse response;
  policyfile::Document document;
  grpc::Status status = AskForTools(session, server, "", &response);
  if (status.ok()) {
    status = EachEntity(session, kind, [&](const Json& entity) {
      if (auto stored = policyfile::DocumentOf(kind, entity); stored.ok() && *stored && (*stored)->name == server) {
        document = **std::move(stored);
      }
    });
  }
  if (!status.ok()) {
    return session.Fail(status);
  }
  if (document.name.empty() || response.servers().empty()) {
    return session.Fail(kUsage, "there is no MCP server " + config::Quoted(server));
  }
  const v1::McpServerState& state = response.servers(0);
  if (!state.error().empty()) {
    return session.Fail(kError, "MCP server " + server + " " + state.error());
  }
  Pins pins;
  for (const Json& pin : document.spec.value("pins", Json::array())) {
    pins[pin.value("tool", "")] = pin.value("sha256", "");
  }
  if (const std::string problem = AddPins(state, tools, pins); !problem.empty()) {
    return session.Fail(kError, problem);
  }
  document.spec["pinned"] = true;
  document.spec["pins"] = Json::array();
  for (const auto& [tool, sha256] : pins) {
    document.spec["pins"].push_back({{"tool", tool}, {"sha256", sha256}});
  }
  return ApplyDocuments(session, {{}, {std::move(document)}}, {}, write);
}

}  // namespace

void AddMcp(CLI::App& group, std::function<int(Session&)>& action) {
  struct Flags {
    std::string server;
    std::string search;
    std::vector<std::string> tools;
    WriteFlags write;
  };
  const auto flags = std::make_shared<Flags>();
  CLI::App* tools = group.add_subcommand("tools", "Query the servers for their tools now");
  tools->add_option("NAME", flags->server, "One server; default: all");
  tools->add_option("--search", flags->search, "Only tools with all these words");
  tools->callback(
      [&action, flags] { action = [flags](Session& s) { return McpTools(s, flags->server, flags->search); }; });
  CLI::App* approve = group.add_subcommand("approve", "Pin the present definitions of tools");
  approve->add_option("NAME", flags->server, "Server name")->required();
  approve->add_option("TOOL", flags->tools, "TOOL, or TOOL=SHA256 of the reviewed definition; default: all");
  AddWriteFlags(approve, flags->write);
  approve->callback([&action, flags] {
    action = [flags](Session& s) { return McpApprove(s, flags->server, flags->tools, flags->write); };
  });
}

}  // namespace aurora::ctl
