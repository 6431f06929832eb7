// The command `failover region`. Source: docs/reference/regions.md.
#include <functional>
#include <memory>
#include <string>

#include <CLI/CLI.hpp>

#include "shared/protojson/protojson.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/result.h"

namespace aurora::ctl {
namespace {

int SwitchRegion(Session& session, const v1::SwitchRegionRequest& request, bool reset) {
  // An unset variable in a script must not move the traffic.
  if (request.region().empty() && !reset) {
    return session.Fail(kUsage, "name a region, or pass --reset; `aurora-ctl status` shows the current one");
  }

  v1::SwitchRegionResponse response;
  if (const grpc::Status status = session.Call(request, &response); !status.ok()) {
    return session.Fail(status);
  }
  PrintResult(session, protojson::ToJson(response), response.result());
  return kOk;
}

}  // namespace

void AddRegionSwitch(CLI::App& failover, std::function<int(Session&)>& action) {
  const auto request = std::make_shared<v1::SwitchRegionRequest>();
  CLI::App* const command = failover.add_subcommand("region", "Make a region the primary one on all nodes");
  CLI::Option* const region = command->add_option("REGION", *request->mutable_region());
  const CLI::Option* const reset =
      command->add_flag("--reset")->description("Return to cluster.primary_region")->excludes(region);
  command->callback([request, reset, &action] {
    action = [request, resets = reset->count() > 0](Session& session) {
      return SwitchRegion(session, *request, resets);
    };
  });
}

}  // namespace aurora::ctl
