#include "controlplane/main/entry.h"

#include "controlplane/main/node.h"
#include "shared/process/process.h"

namespace aurora::node {
namespace {

// A switch to another cluster does not end the process, because nothing may be there to start it again.
absl::StatusOr<int> ServeUntilStopped(const config::Config& config) {
  while (true) {
    AURORA_ASSIGN_OR_RETURN(const auto node, Node::Open(config, AURORA_VERSION));
    AURORA_ASSIGN_OR_RETURN(const Ending ending, node->Run());
    if (ending == Ending::kExit) {
      return 0;
    }
  }
}

}  // namespace

int Main(int argc, char** argv) {
  return process::Run({"controlplane", "Aurora control plane: the admin API and the policy store of one node.",
                       AURORA_VERSION, config::Process::kControlPlane},
                      argc, argv, ServeUntilStopped);
}

}  // namespace aurora::node
