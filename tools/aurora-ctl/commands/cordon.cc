// The commands `nodes cordon` and `nodes uncordon`. Source: docs/reference/cluster-operations.md#maintenance.
#include <functional>
#include <memory>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/result.h"

namespace aurora::ctl {
namespace {

template <class Response, class Request>
int CallAboutCordon(Session& session, const Request& request) {
  Response response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintResult(session, protojson::ToJson(response), response.result());
  return kOk;
}

}  // namespace

void AddCordons(CLI::App& nodes, std::function<int(Session&)>& action) {
  const auto out = std::make_shared<v1::CordonNodeRequest>();
  CLI::App* const cordon =
      nodes.add_subcommand("cordon", "Move a node's traffic to the other nodes; default: the connected node");
  cordon->add_option("ID", *out->mutable_node_id());
  cordon->add_flag_callback(
      "--any-region", [out] { out->set_any_region(true); }, "The load balancer also uses the nodes of other regions");
  cordon->callback([out, &action] {
    action = [out](Session& session) { return CallAboutCordon<v1::CordonNodeResponse>(session, *out); };
  });

  const auto back = std::make_shared<v1::UncordonNodeRequest>();
  CLI::App* const uncordon =
      nodes.add_subcommand("uncordon", "Let a node take traffic again; default: the connected node");
  uncordon->add_option("ID", *back->mutable_node_id());
  uncordon->callback([back, &action] {
    action = [back](Session& session) { return CallAboutCordon<v1::UncordonNodeResponse>(session, *back); };
  });
}

}  // namespace aurora::ctl
