// Config: the validated settings of one node, as both processes read them. One table (shared/config/registry.h) holds
// keys, environment names, defaults and bounds; parsing, --check-config and --print-config use it.
// Thread: a value; Load reads files and belongs to process start. Units: Duration, bytes.
// Errors: Load answers InvalidArgument with one line for each mistake (key, value, what is allowed, where it came
// from). The caller prints it and exits 2.
// Precedence: environment > file > default. An environment variable set to "" counts as unset.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/base/time.h"
#include "shared/config/hostport.h"
#include "shared/config/openid/jwt.h"
#include "shared/config/openid/sign_in.h"
#include "shared/config/provider.h"
#include "shared/config/telemetry/telemetry.h"
#include "shared/crypto/secret.h"

namespace aurora::config {

class SecretFile;

enum class FailoverMode { kSingleNode, kActivePassive, kActiveActive };
enum class ClusterRole { kMember, kWitness };
enum class HubChoice : uint8_t { kAuto, kAlways, kNever };
enum class PassiveBehavior { kForward, kReject };
enum class WithoutQuorum : uint8_t { kReject, kServe };
enum class ProviderForwarding : uint8_t { kAuto, kRegion, kAny, kOff };
enum class ElectionProfile { kLan, kAggressive };
enum class StalePolicy { kServe, kRefuse };
enum class OnProxyPort { kAuto, kTrue, kFalse };
enum class FetchFiles : uint8_t { kPublic, kAny, kNone };
enum class LogLevel { kDebug, kInfo, kWarn, kError };
enum class LogFormat { kJson, kText };

// PEM paths; both empty = no TLS. Only the paths are settings: each server reads the files again when they change.
struct TlsFiles {
  std::string cert;
  std::string key;
  std::string ca;  // cluster.tls only
  bool enabled() const { return !cert.empty(); }
};

struct Cluster {
  bool enabled = false;
  std::string node_id = "local";
  std::string node_name = "local";
  std::string region;
  std::string zone;
  std::string primary_region;  // "" = all regions take traffic
  std::string bind_addr = "0.0.0.0";
  uint16_t bind_port = 7946;
  std::string sync_bind_addr = "0.0.0.0";
  uint16_t sync_bind_port = 7947;
  std::vector<HostPort> seed_nodes;
  std::string advertise_url;
  Duration heartbeat_interval = Duration::Seconds(30);
  FailoverMode failover_mode = FailoverMode::kSingleNode;

  std::string advertise_addr;  // "" = derived from the other addresses
  std::string label;
  std::vector<crypto::Secret> gossip_keys;  // raw bytes (16, 24 or 32); the first key is the primary one
  bool admit_unproven = false;              // let nodes in that prove no shared secret
  ClusterRole role = ClusterRole::kMember;
  HubChoice hub = HubChoice::kAuto;
  Duration leaf_timeout = Duration::Seconds(30);
  int bootstrap_expect = 0;
  std::string bootstrap_hint;
  int priority = 100;
  PassiveBehavior passive_behavior = PassiveBehavior::kForward;
  WithoutQuorum without_quorum = WithoutQuorum::kReject;
  ProviderForwarding provider_forwarding = ProviderForwarding::kAuto;
  ElectionProfile election_profile = ElectionProfile::kLan;
  Duration voter_timeout = Duration::Seconds(300);  // Duration::Max(): forever
  Duration max_staleness = Duration::Seconds(300);
  StalePolicy stale_policy = StalePolicy::kServe;
  Duration join_sync_timeout = Duration::Seconds(5);
  TlsFiles tls;
  HostPort peer_listen;  // default: sync_bind_addr:7950
  uint16_t invitation_port = 7951;
  Duration certificate_lifetime = Duration::Seconds(90LL * 86400);

  // Returns true if these settings let a node serve in place of a missing leader.
  bool AllowsStandIn() const {
    return enabled && failover_mode == FailoverMode::kActivePassive && without_quorum == WithoutQuorum::kServe;
  }
};

struct ServerLimits {
  int64_t body_max_bytes = 33554432;
  int64_t body_memory_bytes = 0;  // 0 = half of the memory limit
  Duration head_timeout = Duration::Seconds(10);
  Duration body_timeout = Duration::Seconds(60);
  Duration idle_timeout = Duration::Seconds(75);
  int connections_max = 100000;
  int64_t websocket_message_max_bytes = 16777216;
  int websocket_sessions_max = 10000;
};

struct Server {
  HostPort listen;
  int loops = 0;  // 0 = one per core
  Duration drain_grace = Duration::Seconds(5);
  Duration drain_timeout = Duration::Seconds(120);
  Duration stop_timeout;  // when the supervisor kills a process that it has stopped; 0: unknown
  TlsFiles tls;
  ServerLimits limits;
  bool revoke_running_streams = true;
  bool route_headers = true;
  Duration keepalive_interval = Duration::Seconds(15);
  int64_t kept_responses_bytes = 0;
  FetchFiles fetch_files = FetchFiles::kPublic;
  bool reject_unknown_fields = false;
  std::vector<std::string> allow_unsupported;
  int64_t audit_body_max_bytes = 16384;
  std::vector<std::string> cors_origins;  // "https://host", "https://host:port" or "*"; empty = no web page may call
  std::string public_url;                 // without a trailing slash; "" = not known
  std::vector<std::string> trusted_proxies;  // Each is a Network.
  bool record_client_addresses = true;
  Jwt jwt;
  SignIn sign_in;
};

// Signing in to the admin API at an OpenID provider.
struct Oidc {
  std::string issuer;  // "" = off
  std::string client_id;
  crypto::Secret client_secret;  // empty = a public client
  std::string cli_client_id;     // of aurora-ctl; "" = client_id
  std::vector<std::string> scopes;
  std::string groups_claim;
  std::vector<std::string> roles;  // "GROUP=ROLE" or "GROUP=team:/user/path"
  std::string default_role;        // "" = none
  std::string ca_file;             // "" = the system's CAs
  bool use_proxy = false;

  bool enabled() const { return !issuer.empty(); }
};

struct Admin {
  HostPort grpc_listen;
  HostPort rest_listen;
  std::string socket;         // default: RUNTIME_DIR/admin/control.sock
  crypto::Secret master_key;  // empty = no token is accepted over TCP
  TlsFiles tls;
  bool allow_insecure = false;
  OnProxyPort on_proxy_port = OnProxyPort::kAuto;
  Oidc oidc;
  bool allow_private_networks = true;  // allow provider base URLs on private addresses
  bool create_first_key = false;

  // True if the data plane forwards /admin/* when it listens on `server_listen` (auto: only on loopback).
  bool ForwardOn(const HostPort& server_listen) const;
};

struct Metrics {
  HostPort dataplane_listen;
  HostPort controlplane_listen;
};

struct Storage {
  std::string state_dir = "/var/lib/aurora";
  std::string runtime_dir = "/run/aurora";
  crypto::Secret encryption_key;  // 32 raw bytes; empty = provider credentials can be neither stored nor decrypted
  crypto::Secret encryption_key_previous;  // 32 raw bytes or empty; only used to decrypt
  int64_t min_free_bytes = 536870912;
  Duration traffic_max_age = Duration::Seconds(30LL * 86400);
  Duration usage_sums_max_age = Duration::Seconds(762LL * 86400);  // 25 months
  int64_t traffic_max_bytes = 2147483648;
  Duration changes_max_age = Duration::Seconds(365LL * 86400);
  Duration audit_max_age = Duration::Seconds(7LL * 86400);
  int64_t audit_max_bytes = 1073741824;
  std::string backup_dir;    // empty = in state_dir
  Duration backup_interval;  // 0 = no scheduled backups
  int64_t backup_keep = 7;
  std::string bucket_url;      // s3://BUCKET/PREFIX; empty = none
  std::string bucket_restore;  // the operator's confirmation of a restore that needs one
  Duration bucket_prompts_max_age;  // 0 = logged prompts stay on their node

  std::string BackupDir() const { return backup_dir.empty() ? state_dir + "/backups" : backup_dir; }
};

struct Log {
  LogLevel level = LogLevel::kInfo;
  LogFormat format = LogFormat::kJson;
};

// HTTPS_PROXY, HTTP_PROXY, NO_PROXY (or lower case), unchanged. docs/reference/outbound.md says who uses them.
struct OutboundProxy {
  std::string https_proxy;
  std::string http_proxy;
  std::string no_proxy;
};

// One line of --print-config and `aurora-ctl config view`.
struct EffectiveValue {
  std::string key;
  std::string value;   // secrets are "****", unset ones ""
  std::string source;  // "default", "file /etc/aurora/aurora.toml:12", "environment SERVER_X"
};

enum class QuotaPolicy : uint8_t { kFairShare, kFailClosed, kFailOpen };

// How limits and budgets are shared between nodes.
struct Quota {
  QuotaPolicy policy = QuotaPolicy::kFairShare;
  int64_t burst = 1;
  Duration park = Duration::Millis(30);
  Duration keep_lost = Duration::Seconds(120);  // Duration::Max(): forever
};

enum class CacheScope : uint8_t { kKey, kUserPath, kAll };

// The response cache of a data plane.
struct Cache {
  int64_t max_bytes = 0;  // 0 = off
  Duration ttl = Duration::Seconds(300);
  CacheScope scope = CacheScope::kKey;
};

struct FilePolicy;

struct Config {
  Cluster cluster;
  Quota quota;
  Cache cache;
  Server server;
  Admin admin;
  Metrics metrics;
  Storage storage;
  Log log;
  Telemetry telemetry;
  OutboundProxy proxy;
  std::vector<ProviderConfig> providers;  // by name
  std::vector<EffectiveValue> values;     // every key, in table order, then providers
  std::vector<std::string> warnings;      // one line each, such as a variable that is probably misspelt
  // By key: the secrets that were read from files. The fields above keep the values of the start.
  std::map<std::string, std::shared_ptr<SecretFile>, std::less<>> secret_files;
  std::shared_ptr<const FilePolicy> policy;  // null: the settings file has no `policy`
  bool in_kubernetes = false;
};

enum class Process { kDataPlane, kControlPlane };

using Environment = std::map<std::string, std::string>;

struct LoadOptions {
  // From --config or AURORA_CONFIG; the file must exist. Empty: /etc/aurora/aurora.toml or .yaml if it exists.
  std::string config_path;
  Environment environment;
  // The process whose listeners, credentials and files are checked. Everything else is checked for both.
  Process process = Process::kDataPlane;
  bool ipv6_only = false;  // other machines can reach this one only over IPv6
  bool own_settings_only = false;  // ignores those that `aurora run --cluster` or `--join` has stored
};

absl::StatusOr<Config> Load(const LoadOptions& options);

// The same for TOML or YAML text in memory (tests, fuzzing); `origin` names it in messages.
absl::StatusOr<Config> LoadText(std::string_view toml, std::string_view origin,
                                const LoadOptions& options);

// The output of --print-config: lines "key = value  # source".
std::string PrintConfig(const Config& config);

// The environment of the process. Nothing else in the product calls getenv.
Environment ProcessEnvironment();
OutboundProxy ProxyOf(const Environment& environment);

std::string_view ToString(FailoverMode mode);
std::string_view ToString(LogLevel level);

}  // namespace aurora::config
