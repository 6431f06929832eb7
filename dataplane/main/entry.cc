#include "dataplane/main/entry.h"

#include "dataplane/main/process.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/stored/write_file.h"
#include "shared/process/process.h"
#include "shared/waiting_room/waiting_room.h"

namespace aurora::server {
namespace {

absl::StatusOr<bool> AwaitBucketSetup(const config::Config& config) {
  const std::vector<waiting_room::Listener> listeners = {{config.server.listen, config.server.tls},
                                                         {config.metrics.dataplane_listen, {}}};
  return waiting_room::Wait(config, listeners, [&config] {
    return !process::AwaitsBucketSetup(config) && config::Exists(config.storage.state_dir + "/aurora.db");
  });
}

absl::StatusOr<Process::Ending> ServeOnce(const config::Config& config) {
  AURORA_ASSIGN_OR_RETURN(const auto process, Process::Create(config, AURORA_VERSION));
  return process->Run();
}

// A switch to another cluster does not end the process, because nothing may be there to start it again.
absl::StatusOr<int> ServeUntilStopped(const config::Config& config, const config::LoadOptions& /*options*/) {
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const Process::Ending ending, ServeOnce(config));
    if (ending == Process::Ending::kExit) {
      return 0;
    }

    // A node with a bucket gets another certificate, and its settings cannot be loaded while the files are moved.
    if (!config.storage.bucket_url.empty()) {
      AURORA_ASSIGN_OR_RETURN(const bool is_set_up, AwaitBucketSetup(config));
      return is_set_up ? process::kSetUpAgain : 0;
    }
  }
}

}  // namespace

int Main(int argc, char** argv) {
  return process::Run({"dataplane", "Aurora data plane: serves the client API and forwards to providers.",
                       AURORA_VERSION, config::Process::kDataPlane, AwaitBucketSetup},
                      argc, argv, ServeUntilStopped);
}

}  // namespace aurora::server
