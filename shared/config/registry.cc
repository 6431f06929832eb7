#include "shared/config/registry.h"

#include <algorithm>
#include <array>
#include <limits>
#include <vector>

#include "shared/config/openid/jwt_settings.h"
#include "shared/config/openid/sign_in_settings.h"
#include "shared/config/telemetry/settings.h"
#include "shared/crypto/encoding.h"

namespace aurora::config {
namespace {

using Kind::kBool;
using Kind::kBytes;
using Kind::kDuration;
using Kind::kEnum;
using Kind::kHostPort;
using Kind::kInt;
using Kind::kSecret;
using Kind::kSecretList;
using Kind::kString;
using Kind::kStrings;

constexpr int64_t kMs = 1000;
constexpr int64_t kS = 1'000'000;
constexpr int64_t kH = 3600 * kS;
constexpr int64_t kDay = 24 * kH;
constexpr int64_t kHuge = std::numeric_limits<int64_t>::max();

constexpr Rule Text() {
  return {kString, 0, 0, {}};
}
constexpr Rule Bool() {
  return {kBool, 0, 0, {}};
}
constexpr Rule Int(int64_t min, int64_t max) {
  return {kInt, min, max, {}};
}
constexpr Rule Bytes(int64_t min, int64_t max) {
  return {kBytes, min, max, {}};
}
constexpr Rule Time(int64_t min, int64_t max) {
  return {kDuration, min, max, {}};
}
constexpr Rule Enum(std::string_view allowed) {
  return {kEnum, 0, 0, allowed};
}
constexpr Rule Address() {
  return {kHostPort, 0, 0, {}};
}
constexpr Rule Hidden() {
  return {kSecret, 0, 0, {}};
}

#define STORE(field, from) +[](Config& c, Value& v) { c.field = from; }
#define TEXT(field) STORE(field, std::move(v.text))
#define BOOL(field) STORE(field, v.boolean)
#define INT(field) STORE(field, static_cast<decltype(c.field)>(v.integer))
#define TIME(field) STORE(field, v.duration)
#define ADDRESS(field) STORE(field, std::move(v.host_port))

// Seeds are checked in validate.cc, which can name the wrong one.
void StoreSeeds(Config& c, Value& v) {
  for (const std::string& seed : v.list) {
    if (auto parsed = ParseHostPort(seed, ""); parsed.ok()) {
      c.cluster.seed_nodes.push_back(*std::move(parsed));
    }
  }
}

void StoreGossipKeys(Config& c, Value& v) {
  for (std::string& key : v.list) {
    if (auto bytes = crypto::Base64Decode(key); bytes.has_value()) {
      c.cluster.gossip_keys.push_back(crypto::Secret::Take(*bytes));
    }
    crypto::Wipe(key);
  }
}

template <crypto::Secret Storage::* kMember>
void StoreKey(Config& c, Value& v) {
  if (auto bytes = crypto::Base64Decode(Trim(v.text)); bytes.has_value()) {
    c.storage.*kMember = crypto::Secret::Take(*bytes);
  }
}

constexpr Setting kSettings[] = {
    {"cluster.enabled", Bool(), "false", BOOL(cluster.enabled), "Enables clustering: gossip, replication and failover"},
    {"cluster.node_id", Text(), "local", TEXT(cluster.node_id),
     "Unique node id: 1 to 128 of `A-Z a-z 0-9 - _ .`; `local` is rejected if seeds are set"},
    {"cluster.node_name", Text(), "local", TEXT(cluster.node_name), "Display name, shown in status"},
    {"cluster.region", Text(), "", TEXT(cluster.region),
     "Region, for status, metrics and `only_in_regions`; votes do not move automatically to a region without one"},
    {"cluster.primary_region", Text(), "", TEXT(cluster.primary_region),
     "active_active: `/traffic` returns 503 in the other regions while a node of this one can serve; the same on every "
     "node"},
    {"cluster.zone", Text(), "", TEXT(cluster.zone),
     "Failure domain within a region; active_passive spreads votes over zones and prefers a new leader in another "
     "zone"},
    {"cluster.bind_addr", Text(), "0.0.0.0", TEXT(cluster.bind_addr), "IP address for gossip"},
    {"cluster.bind_port", Int(0, 65535), "7946", INT(cluster.bind_port), "Gossip port, UDP and TCP"},
    {"cluster.sync_bind_addr", Text(), "0.0.0.0", TEXT(cluster.sync_bind_addr),
     "IP address for Control and Replicate streams"},
    {"cluster.sync_bind_port", Int(0, 65535), "7947", INT(cluster.sync_bind_port),
     "TCP port for Control and Replicate streams"},
    {"cluster.seed_nodes",
     {kStrings, 0, 0, {}},
     "",
     StoreSeeds,
     "Seed gossip addresses as `host:port`; the same on every node"},
    {"cluster.advertise_url", Text(), "", TEXT(cluster.advertise_url),
     "Public http or https URL of this node's client API; shown in status"},
    {"cluster.heartbeat_interval_seconds", Int(1, 3600), "30",
     STORE(cluster.heartbeat_interval, Duration::Seconds(v.integer)),
     "Heartbeat interval in seconds; changes are sent immediately"},
    {"cluster.failover_mode", Enum("single_node|active_passive|active_active"), "single_node",
     INT(cluster.failover_mode),
     "`active_passive`: only the lease holder calls providers; `active_active`: every node does; `single_node`: every "
     "node does, and no leader is reported"},
    {"cluster.advertise_addr", Text(), "", TEXT(cluster.advertise_addr),
     "IP address advertised to peers; unset: `cluster.bind_addr`, or if that is a wildcard, an address of the machine "
     "that peers reach"},
    {"cluster.label", Text(), "", TEXT(cluster.label),
     "Separates clusters on the same network; at most 255 bytes, the same on every node"},
    {"cluster.gossip_keys",
     {kSecretList, 0, 0, {}},
     "",
     StoreGossipKeys,
     "Gossip encryption keys, each base64 of 16, 24 or 32 bytes; the first encrypts and all decrypt; unset: plaintext"},
    {"cluster.admit_unproven", Bool(), "false", BOOL(cluster.admit_unproven),
     "Admits nodes that do not prove a shared secret, also if this node has none or a guessable one"},
    {"cluster.role", Enum("member|witness"), "member", INT(cluster.role),
     "A `witness` votes, never leads and runs without a data plane"},
    {"cluster.hub", Enum("auto|always|never"), "auto", INT(cluster.hub),
     "Whether the node is one of the at most 16 hubs or a leaf of two of them; `auto`: the nodes decide"},
    // At least 15 s, for the same reason as max_staleness.
    {"cluster.leaf_timeout", Time(15 * kS, 300 * kS), "30s", TIME(cluster.leaf_timeout),
     "Time without a hub after which a leaf counts as failed. If it is set, or if `stale_policy` is `refuse`, the leaf "
     "then returns 503"},
    {"cluster.bootstrap_expect", Int(0, 1000), "0", INT(cluster.bootstrap_expect),
     "Number of nodes that bootstrap the cluster; 0: the first seed bootstraps alone, if it resolves to one address"},
    {"cluster.bootstrap_hint", Text(), "", TEXT(cluster.bootstrap_hint),
     "Advice that the status shows while the node waits for a bootstrap, such as the command that repairs a rollout"},
    {"cluster.priority", Int(0, 1000), "100", INT(cluster.priority),
     "active_passive: the eligible voter with the highest priority is preferred as leader"},
    {"cluster.passive_behavior", Enum("forward|reject"), "forward", INT(cluster.passive_behavior),
     "active_passive: whether a passive node forwards requests or returns 503"},
    {"cluster.without_quorum", Enum("reject|serve"), "reject", INT(cluster.without_quorum),
     "active_passive: whether nodes without a leader return 503 or choose a stand-in after 5 s; with `serve`, both "
     "sides of a partition can call providers; it takes effect when all members have it"},
    {"cluster.provider_forwarding", Enum("auto|region|any|off"), "auto", INT(cluster.provider_forwarding),
     "Which nodes serve the requests for a provider that this node cannot reach, and all requests while its control "
     "plane is down: those of its region, any, or none; "
     "except in active_passive, `auto` is `off` if server.tls is set and cluster.tls is not, and otherwise `region`"},
    {"cluster.election_profile", Enum("lan|aggressive"), "lan", INT(cluster.election_profile),
     "active_passive: `aggressive` fails over faster but more often spuriously; the same on every node"},
    {"cluster.voter_timeout", Time(5 * kS, Duration::Max().micros()), "5m", TIME(cluster.voter_timeout),
     "How long a voter may be unreachable before the leader moves its vote to a member without one"},
    // At least 15 s, because a member without news is heard only every ten seconds (replication::Config::keepalive).
    {"cluster.max_staleness", Time(15 * kS, 365 * kDay), "5m", TIME(cluster.max_staleness),
     "Time without contact to any member after which policy is stale, and `wait=all` fails without waiting for a node"},
    {"cluster.stale_policy", Enum("serve|refuse"), "serve", INT(cluster.stale_policy),
     "Whether a node with stale policy, or without a member at startup, serves or returns 503"},
    {"cluster.join_sync_timeout", Time(0, kH), "5s", TIME(cluster.join_sync_timeout),
     "Time to wait at startup for a member to catch up with"},
    {"cluster.tls.cert", Text(), "", TEXT(cluster.tls.cert),
     "Certificate chain (PEM); enables mTLS on ports 7947 and 7950"},
    {"cluster.tls.key", Text(), "", TEXT(cluster.tls.key), "Private key (PEM) of that certificate"},
    {"cluster.tls.ca", Text(), "", TEXT(cluster.tls.ca), "CA (PEM) of the node certificates; use a dedicated CA"},
    {"cluster.peer_listen", Address(), "", ADDRESS(cluster.peer_listen),
     "Listener for requests forwarded by other nodes; unset: `cluster.sync_bind_addr`, port 7950"},
    {"cluster.invitation_port", Int(1, 65535), "7951", INT(cluster.invitation_port),
     "TCP port at which new nodes redeem this node's invitations; open only until the last one has expired"},
    {"cluster.certificate_lifetime", Time(10 * kS, 3650 * kDay), "90d", TIME(cluster.certificate_lifetime),
     "Lifetime of the certificates that this node signs with the cluster's own CA; they are renewed after a third"},

    {"quota.policy", Enum("fair_share|fail_closed|fail_open"), "fair_share", INT(quota.policy),
     "How much of a limit partitioned nodes may use: their share, nothing unless they are the majority, or all of it"},
    {"quota.burst", Int(1, 64), "1", INT(quota.burst),
     "Multiple of a limit that simultaneous bursts on several nodes may use"},
    {"quota.park", Time(0, kS), "30ms", TIME(quota.park),
     "Time that a request within its limits waits for a refund, or for confirmations from other nodes in addition to "
     "their measured round trips; 0 turns the wait off"},
    {"quota.keep_lost", Time(kS, Duration::Max().micros()), "2m", TIME(quota.keep_lost),
     "How long the share of a failed or unreachable node stays set aside; after that each side of a partition may use "
     "all that is free, under `fail_closed` only the larger side"},

    {"cache.max_bytes", Bytes(0, kHuge), "0", INT(cache.max_bytes), "Memory for the response cache; 0 disables it"},
    {"cache.ttl", Time(kS, 365 * kDay), "5m", TIME(cache.ttl), "Maximum age of a cached response"},
    {"cache.scope", Enum("key|user_path|all"), "key", INT(cache.scope),
     "Who shares cached responses: one API key, all keys with its user path, or all keys"},

    {"server.listen", Address(), "0.0.0.0:8080", ADDRESS(server.listen),
     "Listener for the client API and health checks"},
    // At most as many loops as the role page has slots for (rolepage::kMaxLoops).
    {"server.loops", Int(0, 128), "0", INT(server.loops),
     "Event loops, one thread each; 0: one for each core the process may use, up to its CPU limit rounded up"},
    {"server.drain_grace", Time(0, kH), "5s", TIME(server.drain_grace),
     "Time after SIGTERM during which `/readyz` returns 503 and connections are still accepted"},
    {"server.drain_timeout", Time(0, kDay), "120s", TIME(server.drain_timeout),
     "Time for running requests to finish after `drain_grace`. If unset, `stop_timeout` can extend it"},
    {"server.stop_timeout", Time(0, 2 * kDay), "0s", TIME(server.stop_timeout),
     "Time from SIGTERM to the supervisor's SIGKILL; the chart and the systemd units set it. Unless `drain_timeout` is "
     "set, a drain may last until 30 s before that while another node serves. 0: unknown"},
    {"server.tls.cert", Text(), "", TEXT(server.tls.cert),
     "Certificate chain (PEM) for `server.listen`; reloaded when it changes"},
    {"server.tls.key", Text(), "", TEXT(server.tls.key), "Private key (PEM) of that certificate"},
    // At most 2 GiB, because a request counts its body in 32 bits (dataplane/proxy/exchange).
    {"server.limits.body_max_bytes", Bytes(1024, 1LL << 31), "33554432", INT(server.limits.body_max_bytes),
     "Maximum request body size; larger bodies get 413"},
    {"server.limits.body_memory_bytes", Bytes(0, 1LL << 40), "0", INT(server.limits.body_memory_bytes),
     "Memory for bodies in flight, TLS sessions and write queues, of which one key gets at most three quarters; "
     "0: half of the container's memory limit, or of the machine's memory"},
    {"server.limits.head_timeout", Time(100 * kMs, kH), "10s", TIME(server.limits.head_timeout),
     "Timeout for the request headers"},
    {"server.limits.body_timeout", Time(100 * kMs, kH), "60s", TIME(server.limits.body_timeout),
     "Idle timeout while reading a request body or writing a response; a whole body may take five times as long"},
    {"server.limits.idle_timeout", Time(100 * kMs, kDay), "75s", TIME(server.limits.idle_timeout),
     "Idle timeout of keep-alive connections"},
    {"server.limits.connections_max", Int(1, 10'000'000), "100000", INT(server.limits.connections_max),
     "Maximum client connections, divided among the loops"},
    {"server.limits.websocket_message_max_bytes", Bytes(1024, 1LL << 30), "16777216",
     INT(server.limits.websocket_message_max_bytes), "Maximum size of a WebSocket message, in both directions"},
    {"server.limits.websocket_sessions_max", Int(0, 10'000'000), "10000", INT(server.limits.websocket_sessions_max),
     "Maximum WebSocket sessions of a node"},
    {"server.revoke_running_streams", Bool(), "true", BOOL(server.revoke_running_streams),
     "Cut a running request when its key is revoked or its model denied"},
    {"server.keepalive_interval", Time(100 * kMs, kH), "15s", TIME(server.keepalive_interval),
     "Interval of SSE keep-alive comments while a client receives nothing"},
    {"server.kept_responses_bytes", Bytes(0, 1LL << 40), "0", INT(server.kept_responses_bytes),
     "Memory for translated `/v1/responses` responses, stored on this node for an hour for `previous_response_id`; 0 "
     "disables it"},
    {"server.fetch_files", Enum("public|any|none"), "public", INT(server.fetch_files),
     "Which file URLs are fetched for providers that accept only bytes: public addresses, also private ones (`any`, "
     "needs `admin.allow_private_networks`), or `none`"},
    {"server.reject_unknown_fields", Bool(), "false", BOOL(server.reject_unknown_fields),
     "Reject a translated request that has an unknown field or tool type, instead of dropping that part"},
    {"server.allow_unsupported",
     {kStrings, 0, 0, {}},
     "",
     STORE(server.allow_unsupported, std::move(v.list)),
     "Names of fields, tool types, content blocks and input items that translation drops instead of rejecting them, "
     "and of unknown MCP methods that are relayed"},
    {"server.prompt_log_body_max_bytes",
     Bytes(1024, 262144),
     "16384",
     INT(server.audit_body_max_bytes),
     "Prompt logging: maximum size of each logged prompt and response",
     {},
     "server.audit_body_max_bytes"},
    {"server.route_headers", Bool(), "true", BOOL(server.route_headers),
     "Name the target, the number of attempts and the cost in the headers of responses"},
    {"server.cors_origins",
     {kStrings, 0, 0, {}},
     "",
     STORE(server.cors_origins, std::move(v.list)),
     "CORS origins for the client API, such as `https://app.example.com`, or `*`; unset: none"},
    {"server.public_url", Text(), "", TEXT(server.public_url),
     "URL at which clients reach the gateway, such as `https://ai.example.com` or `https://example.com/ai`"},
    {"server.trusted_proxies",
     {kStrings, 0, 0, {}},
     "",
     STORE(server.trusted_proxies, std::move(v.list)),
     "Addresses or CIDR ranges of reverse proxies whose `X-Forwarded-For` names the client; unset: none"},
    {"server.record_client_addresses", Bool(), "true", BOOL(server.record_client_addresses),
     "Record the IP addresses of clients in the request log and the audit log"},

    {"admin.grpc_listen", Address(), "127.0.0.1:7948", ADDRESS(admin.grpc_listen), "Admin API over gRPC"},
    {"admin.rest_listen", Address(), "127.0.0.1:7949", ADDRESS(admin.rest_listen),
     "Admin API over REST, and the dashboard"},
    {"admin.socket", Text(), "", TEXT(admin.socket),
     "Unix socket of the admin API, for its owner and root without a token; unset: "
     "`RUNTIME_DIR/admin/control.sock`; at most 107 bytes"},
    {"admin.master_key", Hidden(), "", STORE(admin.master_key, crypto::Secret::Take(v.text)),
     "Admin token with all permissions; random (`openssl rand -hex 32`) and the same on every node; unset: no admin "
     "access over TCP"},
    {"admin.tls.cert", Text(), "", TEXT(admin.tls.cert),
     "Certificate chain (PEM) for both admin listeners; reloaded when it changes"},
    {"admin.tls.key", Text(), "", TEXT(admin.tls.key), "Private key (PEM) of that certificate"},
    {"admin.allow_insecure", Bool(), "false", BOOL(admin.allow_insecure),
     "Allows plaintext admin listeners on non-loopback addresses"},
    {"admin.on_proxy_port", Enum("auto|true|false"), "auto", INT(admin.on_proxy_port),
     "Also serves `/admin` on `server.listen`; `auto`: only on loopback; never with `admin.tls`"},
    {"admin.create_first_key", Bool(), "false", BOOL(admin.create_first_key),
     "Creates the [key `first`](one-file.md#keys) if there is no API key; `aurora run` defaults to `true`"},
    {"admin.allow_private_networks", Bool(), "true", BOOL(admin.allow_private_networks),
     "`false` restricts stored providers, MCP servers and webhooks to public addresses (SSRF protection); providers "
     "from settings and the outbound proxy are exempt"},

    {"admin.oidc.issuer", Text(), "", TEXT(admin.oidc.issuer),
     "Enables SSO with this OpenID issuer, an https URL; unset: tokens only"},
    {"admin.oidc.client_id", Text(), "", TEXT(admin.oidc.client_id),
     "OAuth client id; its redirect URI is `/admin/oidc/callback`"},
    {"admin.oidc.client_secret", Hidden(), "", STORE(admin.oidc.client_secret, crypto::Secret::Take(v.text)),
     "OAuth client secret, or an RSA private key (PEM); unset: a public client with PKCE"},
    {"admin.oidc.cli_client_id", Text(), "", TEXT(admin.oidc.cli_client_id),
     "Public client id for `aurora-ctl login`, with the redirect URI `http://127.0.0.1/callback` on any port; unset: "
     "`admin.oidc.client_id`"},
    {"admin.oidc.scopes",
     {kStrings, 0, 0, {}},
     "openid,email,profile",
     STORE(admin.oidc.scopes, std::move(v.list)),
     "Scopes to request: `openid`, and any that add the groups claim"},
    {"admin.oidc.groups_claim", Text(), "groups", TEXT(admin.oidc.groups_claim),
     "Claim that lists the user's groups; dots select nested claims, as in `realm_access.roles`"},
    {"admin.oidc.roles",
     {kStrings, 0, 0, {}},
     "",
     STORE(admin.oidc.roles, std::move(v.list)),
     "Maps groups to roles: `GROUP=viewer`, `operator` or `admin`, or `GROUP=team:/user/path`"},
    {"admin.oidc.default_role", Text(), "", TEXT(admin.oidc.default_role),
     "Role for users without a mapped group; unset: they are denied"},
    {"admin.oidc.ca_file", Text(), "", TEXT(admin.oidc.ca_file),
     "CA certificates (PEM) for the issuer; unset: the system CAs"},
    {"admin.oidc.use_proxy",
     {kBool, 0, 0, {}},
     "false",
     STORE(admin.oidc.use_proxy, v.boolean),
     "Reach the issuer through `HTTPS_PROXY`"},

    {"metrics.dataplane_listen", Address(), "0.0.0.0:9091", ADDRESS(metrics.dataplane_listen),
     "`/metrics` and health of the data plane, plain HTTP"},
    {"metrics.controlplane_listen", Address(), "0.0.0.0:9092", ADDRESS(metrics.controlplane_listen),
     "`/metrics` and health of the control plane, plain HTTP"},

    {"storage.state_dir", Text(), "/var/lib/aurora", TEXT(storage.state_dir),
     "`aurora.db`, `traffic.db`, `election.db` and backups; local disk, never a network file system"},
    {"storage.runtime_dir", Text(), "/run/aurora", TEXT(storage.runtime_dir),
     "Role page and socket; need not survive a reboot"},
    {"storage.encryption_key", Hidden(), "", StoreKey<&Storage::encryption_key>,
     "Encrypts stored provider credentials: base64 of 32 bytes (`openssl rand -base64 32`), the same on every node; "
     "unset: none can be stored"},
    {"storage.encryption_key_previous", Hidden(), "", StoreKey<&Storage::encryption_key_previous>,
     "Previous encryption key, used only to decrypt during a rotation; base64 of 32 bytes, the same on every node"},
    {"storage.min_free_bytes", Bytes(0, kHuge), "536870912", INT(storage.min_free_bytes),
     "Free disk space below which usage is not recorded; policy is still written"},
    {"storage.traffic_max_age", Time(kH, 3650 * kDay), "30d", TIME(storage.traffic_max_age),
     "Retention of usage records"},
    {"storage.usage_sums_max_age", Time(kDay, 3650 * kDay), "762d", TIME(storage.usage_sums_max_age),
     "Retention of daily usage totals; the default is 25 months"},
    {"storage.traffic_max_bytes", Bytes(1 << 20, kHuge), "2147483648", INT(storage.traffic_max_bytes),
     "Maximum size of usage records; the oldest are deleted"},
    {"storage.changes_max_age", Time(kDay, 3650 * kDay), "365d", TIME(storage.changes_max_age),
     "Retention of the audit log"},
    {"storage.prompt_log_max_age",
     Time(kH, 3650 * kDay),
     "7d",
     TIME(storage.audit_max_age),
     "Retention of logged prompts and responses",
     {},
     "storage.audit_max_age"},
    {"storage.prompt_log_max_bytes",
     Bytes(1 << 20, kHuge),
     "1073741824",
     INT(storage.audit_max_bytes),
     "Maximum size of logged prompts and responses; the oldest are deleted",
     {},
     "storage.audit_max_bytes"},
    {"storage.backup_dir", Text(), "", TEXT(storage.backup_dir),
     "Directory of this node's backups, best on another volume; unset: `backups` in `storage.state_dir`"},
    {"storage.backup_interval", Time(0, 365 * kDay), "0s", TIME(storage.backup_interval),
     "Time between scheduled backups; 0: none are made"},
    {"storage.backup_keep", Int(1, 90), "7", INT(storage.backup_keep), "Number of scheduled backups that are kept"},
    {"storage.bucket_url", Text(), "", TEXT(storage.bucket_url),
     "`s3://BUCKET/PREFIX`, where the cluster keeps its state so that nodes need no lasting disk"},
    {"storage.bucket_restore", Text(), "", TEXT(storage.bucket_restore),
     "Confirms a restore from the bucket with the code that `/readyz` shows"},
    {"storage.bucket_prompts_max_age", Time(0, 3650 * kDay), "0s", TIME(storage.bucket_prompts_max_age),
     "Retention of logged prompts and responses in the bucket; 0: they stay on their node"},

    {"log.level", Enum("debug|info|warn|error"), "info", INT(log.level), "Minimum log level"},
    {"log.format", Enum("json|text"), "json", INT(log.format), "One JSON object a line, or text; always to stderr"},
};
#undef STORE

#define STORE(field, from) +[](ProviderConfig& c, Value& v) { c.field = from; }

constexpr ProviderSetting kProviderSettings[] = {
    {"type", Enum(provider::kTypeNames), "", STORE(type, static_cast<ProviderType>(v.integer + 1)),
     "Provider type, which sets the protocol and default URL; unset: the first word of the provider's name"},
    {"base_url", Text(), "", TEXT(base_url),
     "http or https URL up to the endpoint paths; unset: the type's default (below)"},
    {"api_key", Hidden(), "", STORE(api_key, crypto::Secret::Take(v.text)), "The credential; unset: none is sent"},
    {"models",
     {kStrings, 0, 0, {}},
     "",
     STORE(models, std::move(v.list)),
     "Models that it serves; unset: discovered at startup and hourly"},
    {"capability_overrides",
     {kStrings, 0, 0, {}},
     "",
     STORE(capability_overrides, std::move(v.list)),
     "[Capabilities](capabilities.md) of all its models, as `NAME=VALUE`, such as `api=chat`"},
    {"forward_headers",
     {kStrings, 0, 0, {}},
     "",
     STORE(forward_headers, std::move(v.list)),
     "Headers of clients that it gets besides the [usual ones](api.md#forwarded-headers), such as `helicone-*`"},
    {"api_version", Text(), "", TEXT(api_version),
     "Azure's `api-version`; unset: one that serves the operation and the model"},
    {"region", Text(), "", TEXT(region),
     "Amazon's region or Google's location, such as `eu-west-1`; unset: the one that `base_url` names, or `global`"},
    {"token_url", Text(), "", TEXT(token_url), "OAuth token endpoint; unset: Google's or Microsoft's"},
    {"role_arn", Text(), "", TEXT(role_arn), "IAM role that the keys or the identity of a Bedrock provider assume"},
    {"external_id", Text(), "", TEXT(external_id), "sts:ExternalId that the trust policy of role_arn requires"},
    {"organization", Text(), "", TEXT(organization),
     "OpenAI's organization, which pays for the requests; unset: the key's own"},
    {"project", Text(), "", TEXT(project), "OpenAI's project, or Google's; unset: the key's own"},
    {"ca_file", Text(), "", TEXT(ca_file), "CA certificates (PEM) for this provider; unset: the system CAs"},
    {"stamp", Bool(), "false", BOOL(stamp),
     "Sends the node, term, admission time and request id in `x-aurora-*` and `x-request-id` headers"},
    {"share_objects", Bool(), "false", BOOL(share_objects),
     "Let every key use every stored object of this provider, such as files and batches, whatever its user path"},
    {"deny_unowned_objects", Bool(), "false", BOOL(deny_unowned_objects),
     "Deny stored objects that have no recorded owner, even by their id"},
    {"queue", Time(0, 600 * kS), "10s", TIME(queue),
     "How long a request may wait for capacity, like `queue_ms` of a stored provider; 0: it never waits"},
    {"pool", Bool(), "false", BOOL(pool), "Treats each address of the host as a server with its own health and load"},
    {"address_concurrency", Int(0, 1000000), "0", INT(address_concurrency),
     "With `pool`, the most concurrent requests to one address; 0: no limit"},
    {"client_credential", Bool(), "false", BOOL(client_credential),
     "Forward the client's `Authorization` header instead of sending `api_key`"},
    {"self_hosted", Enum("auto|true|false"), "auto",
     STORE(self_hosted, v.text == "auto" ? std::nullopt : std::optional(v.text == "true")),
     "Whether its models run on your own machines, and so cost nothing; `auto`: by its type and its list of models"},
    {"timeouts.connect", Time(10 * kMs, 300 * kS), "5s", TIME(timeouts.connect), "Timeout for DNS, TCP and TLS"},
    {"timeouts.first_byte", Time(10 * kMs, kDay), "600s", TIME(timeouts.first_byte),
     "Timeout for the response headers, and again for the first body bytes"},
    {"timeouts.idle", Time(10 * kMs, kDay), "600s", TIME(timeouts.idle), "Idle timeout within a response"},
    {"timeouts.total", Time(10 * kMs, kDay), "1800s", TIME(timeouts.total),
     "Timeout for all attempts and the response; does not end a stream that has started"},
    {"resilience.max_retries", Int(-1, 10), "2", INT(resilience.max_retries),
     "Retries on any target before the response starts; 0 or -1: none"},
    {"resilience.breaker_failures", Int(-1, 10000), "5", INT(resilience.breaker_failures),
     "Consecutive failures that open the circuit breaker; 0 or -1: never"},
    {"resilience.breaker_open", Time(10 * kMs, kH), "10s", TIME(resilience.breaker_open),
     "How long an open circuit waits for its first probe"},
    {"resilience.cooldown", Time(0, kDay), "30s", TIME(resilience.cooldown),
     "Cooldown of a credential that was rejected, or got a 429 without `Retry-After`"},
    {"resilience.resend_unanswered", Bool(), "false", BOOL(resilience.resend_unanswered),
     "Retries even if the provider may have executed the request: after a timeout, a late disconnect or an unreadable "
     "response"},
};

#undef STORE

}  // namespace

std::string Setting::Variable() const {
  if (!variable.empty()) {
    return std::string(variable);
  }
  if (key == "admin.master_key") {
    return "AURORA_MASTER_KEY";
  }
  if (key == "storage.encryption_key") {
    return "AURORA_ENCRYPTION_KEY";
  }
  if (key == "storage.encryption_key_previous") {
    return "AURORA_ENCRYPTION_KEY_PREVIOUS";
  }
  std::string out = key.starts_with("cluster.") ? "" : "AURORA_";
  for (const char c : key) {
    out += c == '.' ? '_' : static_cast<char>(c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c);
  }
  return out;
}

std::span<const Setting> Settings() {
  static const std::vector<Setting> all = [] {
    // Those of one section stand together, in print too.
    const std::span<const Setting> most = kSettings;
    const auto admin =
        std::find_if(most.begin(), most.end(), [](const Setting& s) { return s.key.starts_with("admin."); });
    const auto before = static_cast<size_t>(admin - most.begin());
    std::vector<Setting> settings;
    for (const auto part :
         {most.first(before), JwtSettings(), SignInSettings(), most.subspan(before), TelemetrySettings()}) {
      for (const Setting& setting : part) {
        settings.push_back(setting);
      }
    }
    return settings;
  }();
  return all;
}
std::span<const ProviderSetting> ProviderSettings() {
  return kProviderSettings;
}

}  // namespace aurora::config
