// Checks that concern several keys, or the meaning of a key's text. Each reports one line for a mistake.
#include <algorithm>
#include <array>
#include <utility>

#include <arpa/inet.h>

#include "shared/aws/bucket_url.h"
#include "shared/base/status.h"
#include "shared/config/loading.h"
#include "shared/config/openid/jwt_settings.h"
#include "shared/config/openid/sign_in_settings.h"
#include "shared/config/telemetry/settings.h"
#include "shared/crypto/encoding.h"
#include "shared/http/base_path.h"
#include "shared/tls/context.h"

namespace aurora::config {
namespace {

struct Listener {
  std::string_view key;
  HostPort at;
};

std::string Normal(const std::string& host) {
  return host == "localhost" ? "127.0.0.1" : host;
}

bool Clash(const HostPort& a, const HostPort& b) {
  if (a.port != b.port || a.port == 0) {
    return false;
  }
  return Normal(a.host) == Normal(b.host) || IsWildcardHost(a.host) || IsWildcardHost(b.host);
}

void CheckPorts(Loading& loading) {
  const Config& c = loading.config;
  std::vector<Listener> all = {{"server.listen", c.server.listen},
                               {"admin.grpc_listen", c.admin.grpc_listen},
                               {"admin.rest_listen", c.admin.rest_listen},
                               {"metrics.dataplane_listen", c.metrics.dataplane_listen},
                               {"metrics.controlplane_listen", c.metrics.controlplane_listen}};
  if (c.cluster.enabled) {
    all.push_back({"cluster.bind_port", {c.cluster.bind_addr, c.cluster.bind_port}});
    all.push_back({"cluster.sync_bind_port", {c.cluster.sync_bind_addr, c.cluster.sync_bind_port}});
    all.push_back({"cluster.peer_listen", c.cluster.peer_listen});
  }
  for (size_t i = 0; i < all.size(); ++i) {
    for (size_t j = i + 1; j < all.size(); ++j) {
      if (Clash(all[i].at, all[j].at)) {
        loading.Refuse(all[i].key, all[i].at.ToString(),
                       "clashes with " + std::string(all[j].key) + " " +
                           Quoted(all[j].at.ToString()) + " of " + loading.SourceOf(all[j].key) +
                           ", want different ports");
      }
    }
  }
}

// An address that inet_pton accepts; a link-local one may have a zone.
bool IsIp(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> bytes{};
  return ::inet_pton(AF_INET, host.c_str(), bytes.data()) == 1 ||
         ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), bytes.data()) == 1;
}

// Checks the listeners that do not resolve names.
void CheckListeners(Loading& loading) {
  const Config& c = loading.config;
  const std::array<Listener, 4> listeners = {{{"admin.grpc_listen", c.admin.grpc_listen},
                                              {"admin.rest_listen", c.admin.rest_listen},
                                              {"metrics.dataplane_listen", c.metrics.dataplane_listen},
                                              {"metrics.controlplane_listen", c.metrics.controlplane_listen}}};
  for (const Listener& listener : listeners) {
    if (listener.at.host != "localhost" && !IsIp(listener.at.host)) {
      loading.Refuse(listener.key, listener.at.ToString(), "is not allowed, want an IP address or localhost");
    }
  }
}

bool CheckFile(Loading& loading, std::string_view key, const std::string& path) {
  if (path.empty()) {
    return true;
  }
  const absl::StatusOr<std::string> text = ReadFile(path, kMaxConfigBytes);
  if (!text.ok()) {
    loading.Refuse(key, path,
                   "cannot be read: " + std::string(Std(text.status().message())) +
                       ", want a readable PEM file");
  }
  return text.ok();
}

void CheckTls(Loading& loading, const std::string& prefix, const TlsFiles& tls, bool read) {
  const std::string cert = prefix + ".cert";
  const std::string key = prefix + ".key";
  if (tls.cert.empty() != tls.key.empty()) {
    loading.Refuse(tls.cert.empty() ? key : cert, tls.cert.empty() ? tls.key : tls.cert,
                   "is incomplete, want " + cert + " and " + key + " together");
    return;
  }
  // Only the process that uses the files checks them; the other one may be unable to see them.
  if (read) {
    const bool cert_read = CheckFile(loading, cert, tls.cert);
    const bool key_read = CheckFile(loading, key, tls.key);
    if (!tls.ca.empty()) {
      CheckTrust(loading, prefix + ".ca", tls.ca);
    }
    if (tls.enabled() && cert_read && key_read) {
      const auto pair = tls::ServerContext::Load({.certificate_file = tls.cert, .key_file = tls.key});
      if (!pair.ok()) {
        loading.Refuse(cert, tls.cert,
                       "is not a certificate for " + key + ": " + std::string(Std(pair.status().message())) +
                           ", want a PEM chain and its private key");
      }
    }
  }
}

void CheckAdmin(Loading& loading) {
  CheckOidc(loading);
  const Admin& admin = loading.config.admin;
  if (loading.options.process == Process::kControlPlane && !admin.tls.enabled() &&
      !admin.allow_insecure) {
    const std::array<Listener, 2> both = {
        {{"admin.grpc_listen", admin.grpc_listen}, {"admin.rest_listen", admin.rest_listen}}};
    for (const Listener& listener : both) {
      if (!IsLoopbackHost(listener.at.host)) {
        loading.Refuse(
            listener.key, listener.at.ToString(),
            "would send the admin token in plaintext, want a loopback address, admin.tls.cert with admin.tls.key, or "
            "admin.allow_insecure = true");
      }
    }
  }
  if (admin.tls.enabled() && admin.on_proxy_port == OnProxyPort::kTrue) {
    loading.Refuse("admin.on_proxy_port", "true",
                   "is not allowed with admin.tls, because forwarding to the admin API is plaintext: want false, and "
                   "use admin.rest_listen");
  }
  if (admin.rest_listen.port == 0 && admin.on_proxy_port == OnProxyPort::kTrue) {
    loading.Refuse("admin.on_proxy_port", "true",
                   "is not allowed with admin.rest_listen on a port that the kernel picks: want a port of its own");
  }
  for (const char c : admin.master_key.Reveal()) {
    if (c <= ' ' || c > '~') {
      loading.RefuseSecret("admin.master_key",
                           "is not allowed, want printable ASCII without spaces");
      break;
    }
  }
  // sun_path holds 108 bytes, including the terminator.
  if (admin.socket.size() > 107) {
    loading.Refuse("admin.socket", admin.socket,
                   "is too long for a unix socket, want at most 107 bytes");
  }
}

void CheckStorage(Loading& loading) {
  const Storage& storage = loading.config.storage;
  for (const auto& [key, value] : {std::pair("storage.encryption_key", &storage.encryption_key),
                                   {"storage.encryption_key_previous", &storage.encryption_key_previous}}) {
    const auto raw = loading.raws.find(key);
    if (value->size() != 32 && raw != loading.raws.end() && !raw->second.text.empty()) {
      loading.RefuseSecret(key, "is not allowed, want base64 of 32 bytes (openssl rand -base64 32)");
    }
  }
  if (!storage.encryption_key_previous.empty()) {
    if (storage.encryption_key.empty()) {
      loading.RefuseSecret("storage.encryption_key_previous", "is not allowed without storage.encryption_key");
    } else if (storage.encryption_key_previous.Reveal() == storage.encryption_key.Reveal()) {
      loading.RefuseSecret("storage.encryption_key_previous",
                           "is not allowed, want another key than storage.encryption_key");
    }
  }
  const std::array<std::pair<std::string_view, const std::string*>, 2> directories = {
      {{"storage.state_dir", &storage.state_dir}, {"storage.runtime_dir", &storage.runtime_dir}}};
  for (const auto& [key, path] : directories) {
    if (path->empty()) {
      loading.Refuse(key, *path, "is not allowed, want a directory");
    }
  }
}

void CheckBucket(Loading& loading) {
  const Config& config = loading.config;
  const std::string& url = config.storage.bucket_url;
  if (url.empty()) {
    return;
  }

  if (!aws::ParseBucketUrl(url).has_value()) {
    loading.Refuse("storage.bucket_url", url, aws::kBucketUrlWanted);
  }
  if (!config.cluster.enabled && loading.SourceOf("cluster.enabled") != "default") {
    loading.Refuse("cluster.enabled", "false", "is not allowed with storage.bucket_url, want it unset or true");
  }
  if (loading.options.process == Process::kControlPlane && config.storage.encryption_key.empty()) {
    loading.Refuse("storage.bucket_url", url,
                   "needs storage.encryption_key, want the same AURORA_ENCRYPTION_KEY on every node (openssl rand "
                   "-base64 32)");
  }
}

bool ValidId(std::string_view id) {
  if (id.empty() || id.size() > 128) {
    return false;
  }
  for (const char c : id) {
    const bool good = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                      c == '-' || c == '_' || c == '.';
    if (!good) {
      return false;
    }
  }
  return true;
}

void CheckGossipKeys(Loading& loading) {
  const auto raw = loading.raws.find("cluster.gossip_keys");
  size_t given = 0;
  if (raw != loading.raws.end()) {
    std::string text = raw->second.text;
    for (char& c : text) {
      c = c == '\n' ? ',' : c;
    }
    given =
        raw->second.shape == Raw::Shape::kList ? raw->second.list.size() : SplitList(text).size();
  }
  bool good =
      given == loading.config.cluster.gossip_keys.size() || raw->second.shape == Raw::Shape::kOther;
  for (const crypto::Secret& key : loading.config.cluster.gossip_keys) {
    good = good && (key.size() == 16 || key.size() == 24 || key.size() == 32);
  }
  if (!good) {
    loading.RefuseSecret("cluster.gossip_keys",
                         "is not allowed, want base64 of 16, 24 or 32 bytes each");
  }
}

// A browser sends an origin in small letters, without a path and without the scheme's own port.
void CheckCorsOrigins(Loading& loading) {
  for (const std::string& origin : loading.config.server.cors_origins) {
    const size_t scheme = origin.find("://");
    const std::string_view host = std::string_view(origin).substr(scheme == std::string::npos ? 0 : scheme + 3);
    const bool plain = std::all_of(origin.begin(), origin.end(), [](char c) {
      return c > ' ' && c <= '~' && (c < 'A' || c > 'Z') && c != '*' && c != ',';
    });
    const bool own_port = (origin.starts_with("https://") && host.ends_with(":443")) ||
                          (origin.starts_with("http://") && host.ends_with(":80"));
    if (origin != "*" && (scheme == std::string::npos || scheme == 0 || host.empty() || !plain || own_port ||
                          host.find_first_of("/?#@") != std::string_view::npos)) {
      loading.Refuse("server.cors_origins", origin,
                     "is not allowed, want * or origins as browsers send them, such as https://app.example.com");
    }
  }
}

// It becomes part of a header.
void CheckPublicUrl(Loading& loading) {
  std::string& url = loading.config.server.public_url;
  url.erase(url.find_last_not_of('/') + 1);
  const size_t host = url.starts_with("https://") ? 8 : url.starts_with("http://") ? 7 : 0;
  const auto of_host = [](char c) {
    return c > ' ' && c <= '~' && std::string_view("/?#@\"\\").find(c) == std::string_view::npos;
  };

  const std::string_view path = http::PathOfUrl(url);
  const std::string_view authority = std::string_view(url).substr(host, url.size() - host - path.size());
  const bool has_origin = host > 0 && !authority.empty() && std::ranges::all_of(authority, of_host);
  if (!url.empty() && !(has_origin && http::IsBasePath(path))) {
    loading.Refuse("server.public_url", url,
                   "is not allowed, want a URL such as https://ai.example.com or https://example.com/ai");
  }
}

// If one of the three paths is missing, the ports must not silently use clear text.
void CheckClusterTls(Loading& loading) {
  const TlsFiles& tls = loading.config.cluster.tls;
  if (tls.cert.empty() != tls.ca.empty()) {
    loading.Refuse(tls.cert.empty() ? "cluster.tls.ca" : "cluster.tls.cert", tls.cert.empty() ? tls.ca : tls.cert,
                   "is incomplete, want cluster.tls.cert, cluster.tls.key and cluster.tls.ca together");
  }
}

void CheckClusterAddresses(Loading& loading) {
  const Cluster& cluster = loading.config.cluster;
  const std::array<std::pair<std::string_view, const std::string*>, 3> addresses = {
      {{"cluster.bind_addr", &cluster.bind_addr},
       {"cluster.sync_bind_addr", &cluster.sync_bind_addr},
       {"cluster.advertise_addr", &cluster.advertise_addr}}};
  for (const auto& [key, address] : addresses) {
    const bool derived = key == "cluster.advertise_addr" && address->empty();
    if (!derived && !IsIp(*address)) {
      loading.Refuse(key, *address, "is not allowed, want an IP address");
    }
  }
  // the control plane announces the port to other nodes and cannot know the one that the kernel chose
  if (cluster.peer_listen.port == 0) {
    loading.Refuse("cluster.peer_listen", cluster.peer_listen.ToString(), "is not allowed, want a port of its own");
  }
}

void CheckCluster(Loading& loading) {
  const Cluster& cluster = loading.config.cluster;
  if (cluster.role == ClusterRole::kWitness && cluster.hub == HubChoice::kNever) {
    loading.Refuse("cluster.hub", "never", "is not allowed for a witness, which has to vote; want auto or always");
  }
  if (!ValidId(cluster.node_id)) {
    loading.Refuse("cluster.node_id", cluster.node_id,
                   "is not allowed, want 1 to 128 of A-Z a-z 0-9 - _ .");
  }
  const auto seeds = loading.raws.find("cluster.seed_nodes");
  if (seeds != loading.raws.end()) {
    const std::vector<std::string> list = seeds->second.shape == Raw::Shape::kList
                                              ? seeds->second.list
                                              : SplitList(seeds->second.text);
    for (const std::string& seed : list) {
      const auto parsed = ParseHostPort(seed, "");
      if (!parsed.ok() || parsed->host.empty() || parsed->port == 0) {
        loading.Refuse("cluster.seed_nodes", seed, "is not allowed, want host:port");
      }
    }
  }
  CheckGossipKeys(loading);
  const std::string& url = cluster.advertise_url;
  if (!url.empty() && !url.starts_with("http://") && !url.starts_with("https://")) {
    loading.Refuse("cluster.advertise_url", url, "is not allowed, want an http:// or https:// URL");
  }
  CheckClusterTls(loading);
  if (!cluster.enabled) {
    return;
  }
  CheckClusterAddresses(loading);
  if (!cluster.seed_nodes.empty() && cluster.node_id == "local") {
    loading.Refuse("cluster.node_id", cluster.node_id,
                   "is not allowed with cluster.enabled and cluster.seed_nodes, want an id of this "
                   "node's own");
  }
  constexpr size_t kLabelMax = 255;  // the protocol has one byte for the length
  if (cluster.label.size() > kLabelMax) {
    loading.Refuse("cluster.label", cluster.label.substr(0, 32) + "…",
                   "is too long, want at most 255 bytes");
  }
}

}  // namespace

void CheckTrust(Loading& loading, std::string_view key, const std::string& path) {
  const absl::StatusOr<std::string> text = ReadFile(path, kMaxTrustBytes);
  const absl::Status status = text.ok() ? tls::ClientContext::Create({.ca_file = path}).status() : text.status();
  if (!text.ok()) {
    loading.Refuse(key, path, "cannot be read: " + std::string(Std(status.message())) + ", want a readable PEM file");
  } else if (!status.ok()) {
    loading.Refuse(key, path, "contains no certificates: " + std::string(Std(status.message())) + ", want a PEM file");
  }
}

void Validate(Loading& loading) {
  const Config& c = loading.config;
  const bool data_plane = loading.options.process == Process::kDataPlane;
  CheckPorts(loading);
  CheckListeners(loading);
  CheckCorsOrigins(loading);
  CheckPublicUrl(loading);
  CheckTls(loading, "server.tls", c.server.tls, data_plane);
  CheckTls(loading, "admin.tls", c.admin.tls, !data_plane);
  CheckTls(loading, "cluster.tls", c.cluster.tls, true);
  CheckAdmin(loading);
  CheckStorage(loading);
  CheckBucket(loading);
  CheckCluster(loading);
  CheckJwt(loading);
  CheckSignIn(loading);
  CheckTelemetry(loading);
  if (!data_plane) {
    WarnOfRisks(loading);
  }
}

}  // namespace aurora::config
