#include "tools/aurora/reload.h"

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "absl/strings/str_join.h"
#include "shared/base/status.h"
#include "shared/channel/blocking_call.h"
#include "shared/config/reload.h"
#include "shared/config/storage_dirs.h"
#include "shared/config/user_state.h"
#include "tools/aurora-ctl/exit_codes.h"
#include "tools/aurora-ctl/mistakes.h"
#include "tools/aurora/supervisor.h"

namespace aurora::launcher {
namespace {

constexpr Duration kReloadTimeout = Duration::Seconds(60);
constexpr const char* kSystemRuntimeDir = "/run/aurora";

struct ReloadFlags {
  std::string config;
  std::string state_dir;
};

// Returns the exit code, or -1 to go on.
int ParseReloadFlags(int argc, char** argv, ReloadFlags& flags) {
  CLI::App app("Apply the edits of the settings file to this machine's node. A file with an error changes nothing.",
               "aurora reload");
  app.add_option("--config", flags.config,
                 "the file that the node was started with, if it names the node's directories");
  app.add_option("--state-dir", flags.state_dir, "as given to aurora run");
  app.failure_message(ctl::NotUnderstood);
  CLI11_PARSE(app, argc, argv);
  return -1;
}

bool SetsDirectory(const config::Config& config, std::string_view key) {
  const auto value = std::ranges::find(config.values, key, &config::EffectiveValue::key);
  return value != config.values.end() && value->source != "default";
}

// Returns the runtime directories in which the node may be, the likeliest first.
std::vector<std::string> RuntimeDirs(const ReloadFlags& flags, const config::Config& dirs,
                                     const config::Environment& environment) {
  if (SetsDirectory(dirs, "storage.runtime_dir")) {
    return {dirs.storage.runtime_dir};
  }
  if (!flags.state_dir.empty()) {
    return {config::UserRuntimeDir(flags.state_dir)};
  }
  if (SetsDirectory(dirs, "storage.state_dir")) {
    return {config::UserRuntimeDir(dirs.storage.state_dir), kSystemRuntimeDir};
  }
  return {kSystemRuntimeDir, config::UserRuntimeDir(config::UserStateDir(environment))};
}

absl::StatusOr<std::string> CallReload(const ReloadFlags& flags) {
  std::error_code error;
  const std::string expected = flags.config.empty() ? "" : std::filesystem::absolute(flags.config, error).string();

  // The node reports the errors of its file itself, and the variables may be enough to find it.
  config::LoadOptions options;
  options.config_path = flags.config;
  options.environment = config::ProcessEnvironment();
  const absl::StatusOr<config::Config> of_file = config::LoadStorageDirs(options);
  options.config_path = "/dev/null";
  AURORA_ASSIGN_OR_RETURN(const config::Config known, of_file.ok() ? of_file : config::LoadStorageDirs(options));

  const std::vector<std::string> dirs = RuntimeDirs(flags, known, options.environment);
  for (const std::string& dir : dirs) {
    // Unavailable means that no process listens there, so nothing was sent.
    channel::Result result = channel::CallAndWait(dir, channel::Service::kReload, kReloadTimeout, expected);
    if (!absl::IsUnavailable(result.status())) {
      return result;
    }
  }

  AURORA_RETURN_IF_ERROR(of_file.status());
  return Unavailable("no running node was found in " + absl::StrJoin(dirs, " or ") +
                     "; run this as the node's user or as root, and with the --state-dir of aurora run");
}

}  // namespace

int Reload(int argc, char** argv) {
  ReloadFlags flags;
  if (const int code = ParseReloadFlags(argc, argv, flags); code >= 0) {
    return code == 0 ? 0 : kUsageError;
  }

  const absl::StatusOr<std::string> result = CallReload(flags);
  if (result.ok()) {
    std::cout << "aurora: " << *result;
    return result->contains(config::kLacksRevocation) ? ctl::kPartial : 0;
  }

  std::cerr << "aurora: " << result.status().message() << "\n";
  if (absl::IsDeadlineExceeded(result.status()) || absl::IsAborted(result.status())) {
    std::cerr << "aurora: the node has not responded; `aurora-ctl status` shows whether the file was applied\n";
  }
  return 1;
}

}  // namespace aurora::launcher
