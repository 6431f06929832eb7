#include "tools/aurora/settings.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <string_view>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "controlplane/startup_policy/check.h"
#include "shared/base/status.h"
#include "shared/config/exposure.h"
#include "shared/config/stored/write_file.h"
#include "shared/config/user_state.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "tools/aurora/free_ports.h"
#include "tools/aurora/secret_file.h"

namespace aurora::launcher {
namespace {

constexpr size_t kSocketPathMax = 107;  // sockaddr_un
constexpr uint16_t kDemoPort = 9400;

absl::StatusOr<config::Config> LoadOwn(const config::Environment& environment) {
  config::LoadOptions options;
  options.environment = environment;
  options.own_settings_only = true;
  return startup_policy::LoadWithAllMistakes(options);
}

absl::StatusOr<config::Config> Load(const config::Environment& environment, config::Process process) {
  config::LoadOptions options;
  options.environment = environment;
  options.process = process;
  return config::Load(options);
}

std::string Absolute(const std::string& path) {
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  return error ? path : absolute.lexically_normal().string();
}

// A port alone, or with a colon, is one of this machine.
absl::StatusOr<std::string> Listen(const std::string& text) {
  const bool port_alone = text.find_first_not_of("0123456789") == std::string::npos;
  const auto at = config::ParseHostPort(port_alone ? ":" + text : text, "127.0.0.1");
  if (!at.ok() || at->port == 0) {
    return InvalidArgument("--listen: \"" + text + "\" is not an address, want HOST:PORT or a port");
  }
  return (at->host == "localhost" ? config::HostPort{"127.0.0.1", at->port} : *at).ToString();
}

absl::StatusOr<config::Environment> Told(const Wishes& wishes, config::Environment environment) {
  if (!wishes.config.empty()) {
    environment["AURORA_CONFIG"] = Absolute(wishes.config);
  } else if (environment["AURORA_CONFIG"].empty()) {
    environment["AURORA_CONFIG"] = "/dev/null";  // /etc/aurora/aurora.yaml belongs to the system's gateway
  }
  if (!wishes.listen.empty()) {
    AURORA_ASSIGN_OR_RETURN(environment["AURORA_SERVER_LISTEN"], Listen(wishes.listen));
  }
  if (!wishes.state_dir.empty()) {
    environment["AURORA_STORAGE_STATE_DIR"] = Absolute(wishes.state_dir);
  }
  return environment;
}

absl::Status MakeDirectories(const config::Storage& storage) {
  for (const std::string& path : {storage.state_dir, storage.runtime_dir}) {
    std::error_code error;
    const bool made = std::filesystem::create_directories(path, error);
    if (made) {
      std::filesystem::permissions(path, std::filesystem::perms::owner_all, error);
    }
    if (error) {
      return InvalidArgument(path + ": " + error.message() + "; choose another directory with --state-dir");
    }
  }
  return absl::OkStatus();
}

// Everything but the client port stays on this machine, whatever --listen says.
std::string LocalHost(const config::Config& config) {
  return config::IsLoopbackHost(config.server.listen.host) ? config.server.listen.host : "127.0.0.1";
}

// Returns a line for each listener that had to leave its default port.
std::string AddListeners(const config::Config& config, FreePorts& ports, config::Environment& environment) {
  struct Listener {
    std::string key;
    std::string variable;
    uint16_t port;
  };
  const std::array<Listener, 4> listeners = {{
      {"admin.grpc_listen", "AURORA_ADMIN_GRPC_LISTEN", 7948},
      {"admin.rest_listen", "AURORA_ADMIN_REST_LISTEN", 7949},
      {"metrics.dataplane_listen", "AURORA_METRICS_DATAPLANE_LISTEN", 9091},
      {"metrics.controlplane_listen", "AURORA_METRICS_CONTROLPLANE_LISTEN", 9092},
  }};
  std::string notes;
  for (const Listener& listener : listeners) {
    if (!IsDefault(config, listener.key)) {
      continue;
    }
    const config::HostPort at{LocalHost(config), ports.Choose(LocalHost(config), listener.port)};
    environment[listener.variable] = at.ToString();
    if (at.port != listener.port) {
      notes += "aurora: port " + std::to_string(listener.port) + " is in use, so " + listener.key + " is " +
               at.ToString() + "\n";
    }
  }
  return notes;
}

void AddDefaults(const config::Config& config, config::Environment& environment) {
  const std::array<std::array<std::string, 3>, 5> defaults = {{
      // A reverse proxy on this machine would otherwise publish the admin API with the client API.
      {"admin.on_proxy_port", "AURORA_ADMIN_ON_PROXY_PORT", "false"},
      {"server.drain_grace", "AURORA_SERVER_DRAIN_GRACE", "0s"},  // no load balancer has to notice
      {"admin.create_first_key", "AURORA_ADMIN_CREATE_FIRST_KEY", "true"},
      {"log.format", "AURORA_LOG_FORMAT", "text"},
      {"log.level", "AURORA_LOG_LEVEL", "warn"},
  }};
  for (const auto& [key, variable, value] : defaults) {
    const bool is_set_up_later = config::AwaitsBucketSetup(config) && key == "server.drain_grace";
    if (IsDefault(config, key) && !is_set_up_later) {
      environment[variable] = value;
    }
  }

  // As under systemd, long calls may finish while another node serves. A second signal ends them.
  const bool is_clustered = config.cluster.enabled || config::AwaitsBucketSetup(config);
  if (is_clustered && IsDefault(config, "server.stop_timeout")) {
    environment["AURORA_SERVER_STOP_TIMEOUT"] = "660s";
  }
}

// A key that this node generated would differ on each node, and be lost with the disk.
absl::Status CheckKeysForBucket(const config::Config& config) {
  for (const auto& [setting, file, advice] :
       {std::tuple("storage.encryption_key", "/encryption.key", "AURORA_ENCRYPTION_KEY (openssl rand -base64 32)"),
        {"admin.master_key", "/master.key", "AURORA_MASTER_KEY (openssl rand -hex 32)"}}) {
    if (IsDefault(config, setting) && !config::Exists(config.storage.state_dir + file)) {
      return InvalidArgument(absl::StrCat("storage.bucket_url needs ", setting, ": give every node the same ", advice));
    }
  }
  return absl::OkStatus();
}

absl::Status AddKeys(const config::Config& config, config::Environment& environment) {
  const std::string state = config.storage.state_dir;
  if (IsDefault(config, "admin.master_key")) {
    AURORA_RETURN_IF_ERROR(KeepSecret(state + "/master.key", crypto::HexLower(crypto::RandomBytes(32))));
    environment["AURORA_MASTER_KEY_FILE"] = state + "/master.key";
  }
  if (IsDefault(config, "storage.encryption_key")) {
    AURORA_RETURN_IF_ERROR(KeepSecret(state + "/encryption.key", crypto::Base64Encode(crypto::RandomBytes(32))));
    environment["AURORA_ENCRYPTION_KEY_FILE"] = state + "/encryption.key";
  }
  return absl::OkStatus();
}

// Variables, not a file, so that the providers of --config stay.
std::string AddDemo(const config::Config& config, FreePorts& ports, config::Environment& environment) {
  const std::string near = LocalHost(config);
  std::string listen = config::HostPort{near, ports.Choose(near, kDemoPort)}.ToString();
  for (const auto& [type, path] : {std::pair("OPENAI", "/v1"), std::pair("ANTHROPIC", ""), std::pair("GEMINI", "")}) {
    environment[std::string(type) + "_DEMO_API_KEY"] = "demo";
    environment[std::string(type) + "_DEMO_BASE_URL"] = "http://" + listen + path;
  }
  for (const char* variable : {"NO_PROXY", "no_proxy"}) {  // a proxy to the Internet cannot reach it
    std::string& hosts = environment[variable];
    hosts += (hosts.empty() ? "" : ",") + near;
  }
  return listen;
}

std::string Url(config::HostPort at, bool tls, std::string_view path) {
  if (config::IsWildcardHost(at.host)) {
    at.host = "127.0.0.1";
  }
  return (tls ? "https://" : "http://") + at.ToString() + std::string(path);
}

std::string Dashboard(const config::Config& config, const config::Environment& environment) {
  const auto file = environment.find("AURORA_MASTER_KEY_FILE");
  const bool in_file = file != environment.end() && !file->second.empty();
  return Url(config.admin.rest_listen, config.admin.tls.enabled(), "/admin/dashboard/") +
         "  token: " + (in_file ? "in " + file->second : "your admin.master_key");
}

}  // namespace

absl::StatusOr<Gateway> Prepare(const Wishes& wishes, config::Environment environment) {
  AURORA_ASSIGN_OR_RETURN(environment, Told(wishes, std::move(environment)));
  AURORA_ASSIGN_OR_RETURN(config::Config config, LoadOwn(environment));
  if (IsDefault(config, "storage.state_dir")) {
    config.storage.state_dir = config::UserStateDir(environment);
    if (config.storage.state_dir.empty()) {
      return InvalidArgument("HOME is not set; choose a directory with --state-dir");
    }
    environment["AURORA_STORAGE_STATE_DIR"] = config.storage.state_dir;
  }
  if (IsDefault(config, "storage.runtime_dir")) {
    config.storage.runtime_dir = config::UserRuntimeDir(config.storage.state_dir);
    environment["AURORA_STORAGE_RUNTIME_DIR"] = config.storage.runtime_dir;
  }
  if (const std::string socket = config::AdminSocket(config.storage.runtime_dir);
      IsDefault(config, "admin.socket") && socket.size() > kSocketPathMax) {
    return InvalidArgument(socket + ": a socket's path has " + std::to_string(kSocketPathMax) +
                           " bytes at most; choose a shorter --state-dir");
  }
  // A node with a bucket is one of several behind a load balancer, so it listens on all addresses.
  if (!config.storage.bucket_url.empty()) {
    AURORA_RETURN_IF_ERROR(CheckKeysForBucket(config));
  } else if (IsDefault(config, "server.listen")) {
    config.server.listen = {"127.0.0.1", 8080};
    environment["AURORA_SERVER_LISTEN"] = config.server.listen.ToString();
  }
  AURORA_RETURN_IF_ERROR(MakeDirectories(config.storage));
  AURORA_RETURN_IF_ERROR(SetUpCluster(wishes.cluster, LocalSite(wishes.cluster, config, environment)));
  // A member that has lost a key file must not get a new key, so the stored settings are checked first.
  AURORA_ASSIGN_OR_RETURN(const config::Config with_stored, Load(environment, config::Process::kDataPlane));
  AddDefaults(with_stored, environment);
  AURORA_RETURN_IF_ERROR(AddKeys(config, environment));
  Gateway out;
  FreePorts ports;
  out.notes = AddListeners(config, ports, environment);
  if (std::error_code error;
      environment["AURORA_CONFIG"] == "/dev/null" && std::filesystem::exists("aurora.yaml", error)) {
    out.notes += "aurora: aurora.yaml is not read without --config aurora.yaml\n";
  } else if (environment["AURORA_CONFIG"] == "/dev/null" &&
             std::filesystem::exists(config.storage.state_dir + "/settings_policy", error)) {
    out.notes += "aurora: this gateway has run with --config; without it, variables can hide its providers\n";
  }
  out.demo_listen = wishes.demo ? AddDemo(config, ports, environment) : "";
  // Both processes would say the same, but after their start and mixed with each other.
  AURORA_ASSIGN_OR_RETURN(config, Load(environment, config::Process::kControlPlane));
  AURORA_RETURN_IF_ERROR(config::CheckNewNode(config));
  AURORA_ASSIGN_OR_RETURN(config, Load(environment, config::Process::kDataPlane));
  out.state_dir = config.storage.state_dir;
  out.runtime_dir = config.storage.runtime_dir;
  out.socket = config.admin.socket;
  out.loopback_only = config::IsLoopbackHost(config.server.listen.host);
  out.url = Url(config.server.listen, config.server.tls.enabled(), "/v1");
  out.ready_url = Url(config.server.listen, config.server.tls.enabled(), "/readyz");
  out.awaits_bucket = config::AwaitsBucketSetup(config);
  out.clustered = config.cluster.enabled || out.awaits_bucket;
  if (IsDefault(config, "server.listen")) {
    out.notes += "aurora: with a bucket, this node accepts clients on all addresses; --listen chooses one\n";
  }
  out.dashboard = Dashboard(config, environment);
  out.environment = std::move(environment);
  return out;
}

}  // namespace aurora::launcher
