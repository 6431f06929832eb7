#include "dataplane/main/entry.h"

#include "dataplane/main/process.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/stored/write_file.h"
#include "shared/process/process.h"
#include "shared/waiting_room/waiting_room.h"

namespace aurora::server {
namespace {

// A switch to another cluster does not end the process, because nothing may be there to start it again.
absl::StatusOr<int> ServeUntilStopped(const config::Config& config, const config::LoadOptions& /*options*/) {
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const auto process, Process::Create(config, AURORA_VERSION));
    if (process->Run() == Process::Ending::kExit) {
      return 0;
    }
    // The control plane may have set the node up again already, with another certificate.
    if (!config.storage.bucket_url.empty()) {
      return aurora::process::kSetUpAgain;
    }
  }
}

absl::StatusOr<bool> AwaitBucketSetup(const config::Config& config) {
  const std::vector<waiting_room::Listener> listeners = {{config.server.listen, config.server.tls},
                                                         {config.metrics.dataplane_listen, {}}};
  return waiting_room::Wait(config, listeners, [&config] {
    return !process::AwaitsBucketSetup(config) && config::Exists(config.storage.state_dir + "/aurora.db");
  });
}

}  // namespace

int Main(int argc, char** argv) {
  return process::Run({"dataplane", "Aurora data plane: serves the client API and forwards to providers.",
                       AURORA_VERSION, config::Process::kDataPlane, AwaitBucketSetup},
                      argc, argv, ServeUntilStopped);
}

}  // namespace aurora::server
