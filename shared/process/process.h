// RunProcess: the start that both processes of a node share: limits, flags, settings, the log.
// Thread: the main thread, before there is any other. Exit codes: 0 done; 2 a mistake in flags, settings or start, with
// one line on stderr; otherwise the result of `serve`.
// Always: memory holds keys and prompts, so there are no core dumps, and other processes of the same user cannot attach
// a debugger. New files are accessible to their user only. SIGPIPE is ignored. The limit of open files is raised to its
// maximum.
#pragma once

#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "shared/base/status.h"
#include "shared/config/config.h"

namespace aurora::process {

struct Description {
  std::string_view component;  // "dataplane": the name in the log; the binary is aurora-<component>
  std::string_view summary;    // text for --help
  std::string_view version;
  config::Process settings;    // whose settings are checked
  // It runs first if AwaitsBucketSetup, and the settings are loaded again afterwards. False: a signal has come.
  absl::StatusOr<bool> (*await_bucket_setup)(const config::Config&) = nullptr;
};

// Returns true if the node has a bucket, and is not set up for it or is switching to another cluster.
bool AwaitsBucketSetup(const config::Config& config);

// After this result of `serve`, the start is repeated from the setup for the bucket on.
inline constexpr int kSetUpAgain = -2;

// `serve` runs the process to its end. It returns the exit code, or an error that says why the process could not start.
int Run(const Description& description, int argc, char** argv,
        absl::FunctionRef<absl::StatusOr<int>(config::Config, const config::LoadOptions&)> serve);

}  // namespace aurora::process
