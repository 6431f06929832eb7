#include "tests/sim/cluster/bucket_service.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "controlplane/bucket/sources/policy_source.h"
#include "controlplane/cluster/installation/install.h"
#include "shared/config/stored/write_file.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/log/log.h"
#include "tests/sim/cluster/bucket.h"

namespace aurora::clustersim {
namespace {

// These three are those of controlplane/bucket/driver.
constexpr Duration kBucketSetupRetry = Seconds(2);
constexpr Duration kBucketFinishWithin = Seconds(8);
constexpr Duration kBucketRetry = Ms(300);

using Coverage = absl::StatusOr<std::optional<v1::BucketCoverage>>;

// Like the real source, it needs the data plane until the node stops.
class LedgerSource final : public bucket::Source {
 public:
  LedgerSource(Ledger& ledger, const rolepage::ControlPage& page) : ledger_(ledger), page_(page) {}

  absl::Status Merge(const v1::BucketRecords& records) override {
    if (!records.totals().empty()) {
      AURORA_RETURN_IF_ERROR(CheckDataPlane());
    }
    ledger_.Merge(records);
    return absl::OkStatus();
  }

  void Seek(const v1::BucketCoverage& /*known*/) override { returned_ = {}; }

  Coverage Read(v1::BucketRecords& out) override {
    AURORA_RETURN_IF_ERROR(CheckDataPlane());
    for (const auto& [cell, units] : ledger_.cells) {
      if (units > returned_.At(cell)) {
        v1::BucketTotal& total = *out.add_totals();
        total.set_node(cell);
        total.set_units(units);
        total.set_version(units);
      }
    }
    returned_ = ledger_;
    return std::optional(v1::BucketCoverage());
  }

  void UseSavedTotals() { uses_saved_totals_ = true; }

 private:
  absl::Status CheckDataPlane() const {
    return uses_saved_totals_ || page_.DataPlaneAlive() ? absl::OkStatus() : Unavailable("the data plane is down");
  }

  Ledger& ledger_;
  const rolepage::ControlPage& page_;
  Ledger returned_;
  bool uses_saved_totals_ = false;
};

class EmptySource final : public bucket::Source {
 public:
  absl::Status Merge(const v1::BucketRecords& /*records*/) override { return absl::OkStatus(); }
  void Seek(const v1::BucketCoverage& /*known*/) override {}
  Coverage Read(v1::BucketRecords& /*out*/) override { return std::optional(v1::BucketCoverage()); }
};

crypto::SealKeys EncryptionKeysOf(const config::Config& config) {
  return {config.storage.encryption_key, config.storage.encryption_key_previous};
}

absl::StatusOr<v1::BucketIdentity> NewIdentityWithoutCa() {
  v1::BucketIdentity identity;
  identity.set_cluster_id(crypto::HexLower(crypto::RandomBytes(16)));
  identity.add_gossip_keys(crypto::RandomBytes(32));
  return identity;
}

absl::Status TrySetUpForBucket(const config::Config& config, bucket::Vault& vault) {
  enrollment::Site site;
  site.own = config;
  AURORA_RETURN_IF_ERROR(enrollment::MakeFolder(site.dir().path));
  AURORA_ASSIGN_OR_RETURN(const v1::BucketHead head, bucket::FindOrCreateHead(vault, config.storage.bucket_restore,
                                                                              [] { return NewIdentityWithoutCa(); }));
  AURORA_RETURN_IF_ERROR(bucket::CheckSameLabel(head, config.cluster.label, config.storage.bucket_restore));

  v1::Installation installation;
  installation.mutable_grant()->set_node_id(config.cluster.node_id);
  *installation.mutable_grant()->mutable_gossip_keys() = head.identity().gossip_keys();
  AURORA_RETURN_IF_ERROR(config::ReplaceFile(site.dir().bucket_cluster, head.identity().cluster_id()));
  AURORA_RETURN_IF_ERROR(bucket::PublishAwaits(config, "this node has not read it yet"));
  return enrollment::WriteClusterDir(site, installation);
}

}  // namespace

bool SetUpForBucket(const config::Config& config, Fiber& fiber) {
  BucketClient client(fiber);
  bucket::Vault vault(client, EncryptionKeysOf(config));
  for (Duration pause; fiber.Pause(pause); pause = kBucketSetupRetry) {
    const absl::Status status = TrySetUpForBucket(config, vault);
    if (status.ok() || fiber.is_cancelled()) {
      break;
    }
    log::Warn("this node waits for its bucket", {{"why", status}});
    bucket::PublishAwaits(config, std::string(status.message())).IgnoreError();
  }
  return !fiber.is_cancelled();
}

BucketService::BucketService(Deps deps)
    : deps_(std::move(deps)),
      is_loaded_(config::WhyAwaitsBucket(deps_.config).empty()),
      revocations_(deps_.loop, deps_.mailbox, [this] { fiber_.Wake(); }),
      finish_limit_(deps_.loop, [this] { OnFinished(); }),
      fiber_([this](Fiber& /*fiber*/) { Run(); }) {}

void BucketService::Run() {
  BucketClient client(fiber_);
  bucket::Vault vault(client, EncryptionKeysOf(deps_.config));
  bucket::ClusterNode node({deps_.config, fiber_, deps_.cluster, deps_.store, deps_.page});
  bucket::PolicySource policy(fiber_, deps_.store, node);
  LedgerSource spending(deps_.ledger, deps_.page);
  EmptySource history;
  bucket::Keeper keeper(bucket::KeeperSettingsOf(deps_.config, deps_.node_uid), vault, node,
                        {&policy, &spending, &history});

  for (Duration pause; fiber_.Pause(pause) && !is_finishing_;) {
    Duration retry = Duration::Max();
    if (revocations_.IsAnyWaiting()) {
      const absl::StatusOr<uint64_t> position = keeper.StoreRevocations();
      revocations_.OnStored(position);
      retry = position.ok() ? retry : kBucketRetry;
    }
    pause = std::min(keeper.Step(), retry);
    Publish(keeper.report(), node);
  }
  if (fiber_.is_cancelled()) {
    return;
  }

  spending.UseSavedTotals();
  absl::Status status;
  do {
    status = keeper.Finish();
  } while (!status.ok() && !absl::IsFailedPrecondition(status) && fiber_.Pause(kBucketRetry));

  if (!status.ok()) {
    log::Error("the bucket lacks some of this node's last changes", {{"why", status}});
  }
  (void)deps_.mailbox.Post([this] { OnFinished(); });  // Otherwise the time limit ends the wait.
}

void BucketService::Publish(const bucket::Keeper::Report& report, bucket::Node& node) {
  if (fiber_.is_cancelled()) {
    return;
  }
  const bucket::Keeper::Report before = std::exchange(report_, report);
  if (!is_loaded_ && (report != before || report.awaits.empty())) {
    is_loaded_ = bucket::PublishAwaits(deps_.config, report.awaits).ok() && report.awaits.empty();
    log::Info(is_loaded_ ? "this node has loaded its bucket" : "this node waits for its bucket: " + report.awaits);
  }
  if (report.writes != before.writes) {
    log::Info(report.writes ? "this hub writes to the bucket" : "this hub no longer writes to the bucket");
  }

  if (before.problem.empty() && !report.problem.empty()) {
    node.Event("warning", "bucket_failing", Warning());
  } else if (!before.problem.empty() && report.problem.empty()) {
    node.Event("info", "bucket_recovered", "the bucket works again");
  }
}

std::string BucketService::Warning() const {
  return report_.problem.empty() ? "" : deps_.config.cluster.node_id + " cannot use the bucket: " + report_.problem;
}

void BucketService::Finish(std::function<void()> done) {
  on_finished_ = std::move(done);
  finish_limit_.Start(kBucketFinishWithin);
  is_finishing_ = true;
  fiber_.Wake();
}

void BucketService::OnFinished() {
  finish_limit_.Stop();
  revocations_.Stop();
  if (on_finished_ != nullptr) {
    std::exchange(on_finished_, nullptr)();
  }
}

}  // namespace aurora::clustersim
