#include "shared/process/process.h"

#include <csignal>
#include <cstdio>

#include <CLI/CLI.hpp>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "shared/config/exposure.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/log/log.h"
#include "shared/process/ip_families.h"
#include "shared/process/secret_watch.h"
#include "shared/rolepage/switch_file.h"

namespace aurora::process {
namespace {

constexpr int kGoOn = -1;

void SetLimits() {
  std::signal(SIGPIPE, SIG_IGN);  // libuv writes without MSG_NOSIGNAL, so a closed socket would end the process
  umask(0077);
  const rlimit none{0, 0};
  setrlimit(RLIMIT_CORE, &none);
  prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
  }
}

log::Options LogOptions(const config::Config& config, std::string_view component) {
  log::Options options;
  options.level = static_cast<log::Level>(config.log.level);
  options.format =
      config.log.format == config::LogFormat::kText ? log::Format::kText : log::Format::kJson;
  options.component = component;
  options.node_id = config.cluster.node_id;
  return options;
}

// CLI11 reports errors by exception. Its macro contains the only catch.
int ParseArguments(CLI::App& app, int argc, char** argv) {
  CLI11_PARSE(app, argc, argv);
  return kGoOn;
}

int Fail(const std::string& name, std::string_view message) {
  std::fprintf(stderr, "%s: %.*s\n", name.c_str(), static_cast<int>(message.size()), message.data());
  return 2;
}

absl::StatusOr<bool> AwaitSetup(const Description& description, const config::Config& config) {
  if (!process::AwaitsBucketSetup(config)) {
    return true;
  }
  log::Start(LogOptions(config, description.component));
  absl::StatusOr<bool> is_set_up = description.await_bucket_setup(config);
  log::Flush();
  log::Stop();
  return is_set_up;
}

int SetUpAndServe(const Description& description, config::Config config, const config::LoadOptions& load,
                  absl::FunctionRef<absl::StatusOr<int>(config::Config, const config::LoadOptions&)> serve) {
  const std::string name = "aurora-" + std::string(description.component);
  if (description.await_bucket_setup != nullptr && !config.storage.bucket_url.empty()) {
    // The other process may have set the node up just after the settings were loaded, so they are always loaded again.
    const absl::StatusOr<bool> is_set_up = AwaitSetup(description, config);
    if (is_set_up.ok() && !*is_set_up) {
      return 0;
    }
    absl::StatusOr<config::Config> loaded = is_set_up.ok() ? config::Load(load) : is_set_up.status();
    if (!loaded.ok()) {
      return Fail(name, Std(loaded.status().message()));
    }
    config = *std::move(loaded);
    if (process::AwaitsBucketSetup(config)) {
      return kSetUpAgain;
    }
  }

  log::Start(LogOptions(config, description.component));
  for (const std::string& warning : config.warnings) {
    log::Warn(warning);
  }
  const absl::StatusOr<int> code = [&] {
    const SecretWatch secrets(config);
    return serve(std::move(config), load);
  }();
  log::Flush();
  const int exit_code = code.ok() ? *code : Fail(name, Std(code.status().message()));
  log::Stop();
  return exit_code;
}

}  // namespace

bool AwaitsBucketSetup(const config::Config& config) {
  const bool is_switching = !config.storage.bucket_url.empty() && rolepage::SwitchIsPending(config.storage.state_dir);
  return is_switching || config::AwaitsBucketSetup(config);
}

int Run(const Description& description, int argc, char** argv,
        absl::FunctionRef<absl::StatusOr<int>(config::Config, const config::LoadOptions&)> serve) {
  SetLimits();
  const std::string name = "aurora-" + std::string(description.component);
  CLI::App app(std::string(description.summary), name);
  config::LoadOptions load;
  bool check = false;
  bool print = false;
  app.add_option("--config", load.config_path,
                 "Settings file (else AURORA_CONFIG, else /etc/aurora/aurora.yaml if present)");
  app.add_flag("--check-config", check, "Validate the settings and exit");
  app.add_flag("--print-config", print, "Print the effective settings, secrets hidden, and exit");
  app.set_version_flag("--version", name + " " + std::string(description.version));
  if (const int code = ParseArguments(app, argc, argv); code != kGoOn) {
    return code == 0 ? 0 : 2;
  }
  load.environment = config::ProcessEnvironment();
  load.process = description.settings;
  load.ipv6_only = IsIpv6Only();
  auto config = config::Load(load);
  if (!config.ok()) {
    return Fail(name, Std(config.status().message()));
  }
  if (print) {
    std::fputs(config::PrintConfig(*config).c_str(), stdout);
    return 0;
  }

  // A check may run where the node's state is not, such as in a hook of the chart. So it only warns of this.
  const bool is_control_plane = description.settings == config::Process::kControlPlane;
  const absl::Status may_start = is_control_plane ? config::CheckNewNode(*config) : absl::OkStatus();
  if (check) {
    if (!may_start.ok() && config::WeakSecretExposure(*config).empty()) {
      config->warnings.push_back("a node without state does not start: " + std::string(may_start.message()));
    }
    for (const std::string& warning : config->warnings) {
      std::fprintf(stderr, "%s: warning: %s\n", name.c_str(), warning.c_str());
    }
    std::puts("configuration is valid");
    return 0;
  }
  if (!may_start.ok()) {
    return Fail(name, Std(may_start.message()));
  }

  int code = SetUpAndServe(description, *std::move(config), load, serve);
  while (code == kSetUpAgain) {
    config = config::Load(load);
    code = config.ok() ? SetUpAndServe(description, *std::move(config), load, serve)
                       : Fail(name, Std(config.status().message()));
  }
  return code;
}

}  // namespace aurora::process
