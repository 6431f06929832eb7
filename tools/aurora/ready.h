// `aurora ready`: a health check for containers, whose image has no shell and no curl. Unlike `aurora-ctl status`, it
// does not fail because another node is down. Exit codes: 0 ready, 1 not ready, 2 usage.
#pragma once

namespace aurora::launcher {

int CheckReady(int argc, char** argv);

}  // namespace aurora::launcher
