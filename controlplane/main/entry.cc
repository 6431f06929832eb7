#include "controlplane/main/entry.h"

#include <malloc.h>

#include "controlplane/bucket/driver/setup.h"
#include "controlplane/main/node.h"
#include "controlplane/startup_policy/settings_source.h"
#include "shared/process/process.h"

namespace aurora::node {
namespace {

// A switch to another cluster does not end the process, because nothing may be there to start it again.
absl::StatusOr<int> ServeUntilStopped(const config::Config& config, const config::LoadOptions& options) {
  startup_policy::SettingsSource settings(config, options);
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const auto node, Node::Open(config, settings, AURORA_VERSION));
    AURORA_ASSIGN_OR_RETURN(const Ending ending, node->Run());
    if (ending == Ending::kExit) {
      return 0;
    }
    if (process::AwaitsBucketSetup(config)) {
      return process::kSetUpAgain;
    }
  }
}

}  // namespace

int Main(int argc, char** argv) {
  // glibc would raise both thresholds after a large block is freed. Each thread would then keep up to 64 MiB that it no
  // longer uses, such as the tree of a policy file.
  constexpr int kMappedBlockBytesMin = 1 << 20;
  // NOLINTBEGIN(concurrency-mt-unsafe): no other thread runs yet
  mallopt(M_MMAP_THRESHOLD, kMappedBlockBytesMin);
  mallopt(M_TRIM_THRESHOLD, 2 * kMappedBlockBytesMin);
  // NOLINTEND(concurrency-mt-unsafe)

  return process::Run({"controlplane", "Aurora control plane: the admin API and the policy store of one node.",
                       AURORA_VERSION, config::Process::kControlPlane, bucket::SetUpNode},
                      argc, argv, ServeUntilStopped);
}

}  // namespace aurora::node
