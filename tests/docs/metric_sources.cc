#include "tests/docs/metric_sources.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "controlplane/admin/grpc/call_counts.h"
#include "controlplane/admin/login_throttle/login_watch.h"
#include "controlplane/admin/oidc/metrics.h"
#include "controlplane/bucket/driver/metrics.h"
#include "controlplane/cluster/report/metrics.h"
#include "controlplane/main/certificate_ends.h"
#include "controlplane/main/ops.h"
#include "controlplane/signin/driver/metrics.h"
#include "dataplane/main/process_metrics.h"
#include "dataplane/main/unknown_parameters.h"
#include "dataplane/routing/pacing/metrics.h"
#include "dataplane/routing/reach_driver/metrics.h"
#include "dataplane/server/loop/failover_metrics.h"
#include "dataplane/server/loop/metrics.h"
#include "dataplane/server/loop/shared_answers.h"
#include "dataplane/telemetry/otlp/counts.h"
#include "dataplane/telemetry/records/counts.h"
#include "shared/base/check.h"
#include "tests/support/certs.h"
#include "tests/support/temp_dir.h"

namespace aurora::testing {
namespace {

using Families = std::vector<prometheus::MetricFamily>;

void Append(Families& to, Families from) {
  for (prometheus::MetricFamily& family : from) {
    to.push_back(std::move(family));
  }
}

// A request that met everything: each endpoint with each outcome, streamed, with tokens of each type.
void Feed(loop::LoopMetrics& loop, const model::Provider& provider) {
  for (size_t endpoint = 0; endpoint < loop::kEndpoints; ++endpoint) {
    for (size_t outcome = 0; outcome < loop::kOutcomes; ++outcome) {
      model::UsageRecord record;
      record.provider = provider.name;
      record.model = "m";
      record.model_slot = 0;
      record.endpoint = static_cast<model::Endpoint>(endpoint);
      record.outcome = static_cast<model::Outcome>(outcome);
      record.stream = true;
      record.status = 200;
      record.attempts = 1;
      record.latency_us = 2;
      record.time_to_first_token_us = 1;
      record.tokens = {.input = 2, .output = 2, .cached_input = 2, .cache_creation_input = 2, .reasoning = 2};
      record.guarded = model::Guarded::kMonitored;
      record.findings.Add({"g", "r", static_cast<model::Effect>(outcome % model::kEffectNames.size()), endpoint > 0});
      loop.Begin(record.endpoint);
      loop.Finish(record.endpoint, http::Method::kPost, record);
    }
  }
  for (size_t reason = 0; reason < loop::kRetryReasons; ++reason) {
    loop.Provider(provider).retries[reason].Add();
    loop.Fallback(provider, provider, reason);
  }
  for (metrics::Counter& failures : loop.Provider(provider).connect_failures) {
    failures.Add();
  }
}

Families DataPlane(const TempDir& dir) {
  Families out = metrics::Registry("data-plane", "0", "").prometheus().Collect();
  auto catalog = std::make_shared<model::Catalog>();
  catalog->providers.emplace_back();
  catalog->providers[0].name = "p";
  catalog->providers[0].slot = 0;
  catalog->providers[0].credentials.emplace_back().id = "k";
  const auto loop = std::make_shared<loop::LoopMetrics>();
  Feed(*loop, catalog->providers[0]);
  loop::MetricsSource loops({loop});
  loops.SetCatalog(catalog);
  loops.SetRevision("r");
  Append(out, loops.Collect());
  Append(out, loop::SharedAnswers({.bytes_max = 1, .ttl = Duration::Seconds(1)}, cache::Readers::kKey).Collect());
  metering::Options metering;
  metering.path = dir.Path("traffic.db");
  metering.node_id = "n";
  metering::UsageRing ring;
  model::UsageRecord record;
  record.metered = true;
  record.tokens.input = 1;
  ring.Push(record);
  metering::Writer writer(std::move(metering), {&ring});
  writer.Stop();  // it has counted the record then
  const auto page = rolepage::DataPage::Open(dir.Path("role.page"), 1, 1);
  AURORA_CHECK(page.ok());
  server::ProcessMetrics process(writer, **page);
  process.SetCertificateEnd(1);
  process.SetPeerCertificateEnd(1);
  process.SetLimits({}, {{"path:/team@month", 0.5}});
  Append(out, process.Collect());
  server::UnknownParameters unknown([](const std::string& /*message*/) {});
  for (const char* protocol : {"chat", "responses", "messages", "gemini", "converse", "cohere"}) {
    unknown.Count(protocol, "name", false);
    unknown.Count(protocol, "name", true);
  }
  Append(out, unknown.Collect());
  metrics::Families of_capacity;
  capacity::QuotaStatus quota{};
  quota.per_minute.fill(1);
  capacity::CollectMetrics({quota}, {}, {{0, pool::Pool{"p", "host"}.WithAddresses({"192.0.2.1"})}}, of_capacity);
  Append(out, of_capacity.Take());
  Append(out, otlp::Counts().Collect());
  Append(out, records::Counts().Collect());
  return out;
}

Families Gate() {
  return loop::FailoverSource({std::make_shared<loop::FailoverMetrics>()}, [] {
    return loop::FailoverSource::Now{.open = false};
  }).Collect();
}

Families Reach() {
  std::vector<reach::Finding> findings;
  for (int cause = 1; cause <= static_cast<int>(reach::Cause::kDifferent); ++cause) {
    findings.push_back({.provider = "p", .cause = static_cast<reach::Cause>(cause), .text = ""});
  }
  reach::Metrics source;
  source.SetFindings(std::move(findings));
  return source.Collect();
}

Families ControlPlane(const TempDir& dir) {
  Families out = metrics::Registry("controlplane", "0", "").prometheus().Collect();
  const auto page = rolepage::ControlPage::Open(dir.Path("role.page"));
  AURORA_CHECK(page.ok());
  store::StoreOptions options;
  options.path = dir.Path("aurora.db");
  options.fresh_node_uid = std::string(32, '1');
  options.epoch = 1;
  store::Store store(std::move(options));
  (void)store.WaitOpened();
  const backup::BackupThread backups(&store, dir.Path("aurora.db"), [] { return int64_t{1}; });
  Append(out, node::NodeMetrics(store, **page, backups, dir.Path("aurora.db")).Collect());
  admin::CallCounts calls;
  calls.Count("m", absl::StatusCode::kOk);
  Append(out, calls.Collect());
  Append(out, logins::LoginWatch().Collect());
  Append(out, oidc::SsoMetrics().Collect());
  Append(out, signin::SignInMetrics().Collect());
  Certs certs;
  const Certs::Leaf leaf = certs.Issue("leaf", "DNS:a");
  config::Config config;
  config.cluster.enabled = true;
  config.admin.tls = config.cluster.tls = {leaf.certificate_file, leaf.key_file, certs.ca_file()};
  Append(out, node::CertificateEnds(config).Collect());
  return out;
}

// `elects`: whether leadership means something in this mode.
Families Cluster(bool elects) {
  const auto seconds = std::make_shared<const metrics::Histogram>(metrics::kLagSeconds);
  cluster::ClusterNumbers numbers;
  roster::NodeView peer;
  peer.node_id = "n";
  peer.last_heartbeat_ms = 1;
  roster::NodeView self;
  self.self = true;
  numbers.view.nodes = {peer, self};
  numbers.region_takes_traffic["eu"] = true;
  numbers.revocation_seconds = numbers.merge_seconds = numbers.election_seconds = seconds;
  numbers.sync_peers.emplace_back().synced_at = 1;
  if (elects) {
    numbers.failover.emplace();
  }
  cluster::ClusterMetrics source;
  source.Publish(std::move(numbers));
  return source.Collect();
}

class Bucket final : public metrics::Source {
  void CollectInto(metrics::Families& families) const override {
    bucket::AddMetrics(/*is_failing=*/false, /*writes=*/false, {}, families);
  }
};

// What `more` has and `less` has not.
Families Beyond(const Families& less, Families more) {
  std::erase_if(more, [&](const prometheus::MetricFamily& family) {
    return std::any_of(less.begin(), less.end(), [&](const auto& known) { return known.name == family.name; });
  });
  return more;
}

}  // namespace

std::vector<MetricGroup> MetricGroups() {
  const TempDir dir;
  return {
      {"Data plane", "On port 9091 (`metrics.dataplane_listen`).", DataPlane(dir)},
      {"Data plane, in active_passive",
       "On port 9091 as well, with `cluster.failover_mode = \"active_passive\"`. With `active_active` there are all "
       "but `aurora_gate_open`.",
       Gate()},
      {"Data plane, in a cluster", "On port 9091 as well, with `cluster.enabled` only.", Reach()},
      {"Control plane", "On port 9092 (`metrics.controlplane_listen`).", ControlPlane(dir)},
      {"Control plane, in a cluster", "On port 9092 as well, with `cluster.enabled` only.", Cluster(false)},
      {"Control plane, with a bucket", "On port 9092 as well, with `storage.bucket_url` only.", Bucket().Collect()},
      {"Control plane, election",
       "On port 9092 as well, in a cluster whose `cluster.failover_mode` is not `single_node`.",
       Beyond(Cluster(false), Cluster(true))},
  };
}

}  // namespace aurora::testing
