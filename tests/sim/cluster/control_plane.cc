#include "tests/sim/cluster/control_plane.h"

#include <utility>

#include "controlplane/peers/calls.h"
#include "shared/config/drain.h"
#include "shared/crypto/random.h"
#include "shared/rolepage/control_writer.h"
#include "shared/schema/kinds.h"

namespace aurora::clustersim {
namespace {

constexpr size_t kMailboxCapacity = 65'536;

// The simulated keys have no settings. A key works from its creation until it is revoked.
absl::StatusOr<std::optional<std::string>> ResolveKey(std::string_view /*kind*/, std::string_view id,
                                                      const replication::Row& row) {
  return row.facts.ended_at.has_value() ? std::nullopt : std::optional(std::string(id));
}

absl::StatusOr<std::optional<std::string>> ResolveField(std::string_view /*kind*/, std::string_view /*id*/,
                                                        const replication::Row& row) {
  return row.Newest()->deleted ? std::nullopt : std::optional(row.Newest()->spec);
}

}  // namespace

ControlPlane::ControlPlane(const config::Config& config, std::function<void(Ending)> on_end)
    : config_(config),
      on_end_(std::move(on_end)),
      epoch_(crypto::RandomU64() >> 1 | 1),
      mailbox_(loop_, kMailboxCapacity) {}

ControlPlane::~ControlPlane() {
  departure_.reset();
  file_.reset();
  bucket_.reset();
  cluster_.reset();
  identity_.election.reset();
  store_.reset();
  mailbox_.Close();
}

absl::StatusOr<std::unique_ptr<ControlPlane>> ControlPlane::Open(const config::Config& config, Ledger& ledger,
                                                                 const SettingsFile& file,
                                                                 std::function<void(Ending)> on_end) {
  std::unique_ptr<ControlPlane> opened(new ControlPlane(config, std::move(on_end)));
  AURORA_RETURN_IF_ERROR(opened->OpenState(ledger, file));
  return opened;
}

absl::Status ControlPlane::OpenState(Ledger& ledger, const SettingsFile& file) {
  AURORA_ASSIGN_OR_RETURN(page_, rolepage::ControlPage::Open(config_.storage.runtime_dir + "/role.page"));
  AURORA_ASSIGN_OR_RETURN(identity_, identity::OpenIdentity(config_, epoch_));
  OpenStore();

  AURORA_ASSIGN_OR_RETURN(cluster_, cluster::Cluster::Open(ClusterDeps()));
  cluster_->SetAnswerer([this](const std::string& method, const std::string& request, auto respond) {
    respond(Answer(method, request));
  });
  if (!config_.storage.bucket_url.empty()) {
    bucket_ = std::make_unique<BucketService>(
        BucketService::Deps{config_, loop_, mailbox_, *cluster_, *store_, *page_, ledger, uid()});
  }
  if (!file.empty()) {
    file_ = std::make_unique<FileService>(FileService::Deps{config_, *cluster_, *store_, *bucket_, file});
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> ControlPlane::Answer(const std::string& method, const std::string& request) const {
  if (method != peers::kFileVersion.name) {
    return request + " at " + config_.cluster.node_id;
  }
  AURORA_ASSIGN_OR_RETURN(const v1::FileVersion version,
                          file_ == nullptr ? v1::FileVersion() : file_->rollout().Respond());
  return version.SerializeAsString();
}

void ControlPlane::OpenStore() {
  store::StoreOptions options;
  options.path = config_.storage.state_dir + "/aurora.db";
  options.fresh_node_uid = identity_.identity.node_uid;
  options.epoch = epoch_;
  options.resolve[std::string(schema::kAuthKey)] = ResolveKey;
  options.resolve[std::string(schema::kAppliedFile)] = ResolveField;
  options.on_head = [this](uint64_t head, uint64_t urgent) {
    page_->writer().AnnounceCommit();
    if (cluster_ != nullptr) {
      cluster_->OnHead(head, urgent);
    }
    if (bucket_ != nullptr) {
      bucket_->revocations().OnHead(head, urgent);
    }
  };
  store_ = std::make_unique<store::Store>(std::move(options));

  if (identity_.identity.aurora_lacks_cluster_id) {
    store_->SetMeta(std::string(schema::kMetaClusterId), identity_.identity.cluster_id);
  }
}

cluster::ClusterDeps ControlPlane::ClusterDeps() {
  cluster::ClusterDeps deps;
  deps.loop = &loop_;
  deps.mailbox = &mailbox_;
  deps.config = &config_;
  deps.store = store_.get();
  deps.page = page_.get();
  deps.election = identity_.election.get();
  deps.stored = identity_.stored;
  deps.node_uid = identity_.identity.node_uid;
  deps.cluster_id = identity_.identity.cluster_id;
  deps.cluster_of_bucket = bucket::ClusterOfBucket(config_);
  deps.version = AURORA_VERSION;
  deps.epoch = epoch_;
  deps.local = [this] { return LocalState(); };
  deps.may_serve = [this] {
    const bool is_loaded = config_.storage.bucket_url.empty() || (bucket_ != nullptr && bucket_->IsLoaded());
    return is_loaded && (file_ == nullptr || file_->MayServe());
  };
  deps.warning = [this] { return bucket_ != nullptr && warning_.empty() ? bucket_->Warning() : warning_; };
  deps.restart = [this] {
    if (!std::exchange(stopping_, true)) {
      Leave(Ending::kReopen);
    }
  };
  return deps;
}

roster::LocalState ControlPlane::LocalState() const {
  roster::LocalState local;
  local.data_plane = "down";
  if (const std::optional<rolepage::DataState> data = page_->Data(); data.has_value()) {
    local.data_plane = data->draining ? "draining" : "up";
  }
  return local;
}

void ControlPlane::Stop() {
  if (std::exchange(stopping_, true)) {
    return;
  }
  const Duration drain_max = config_.server.drain_grace + config::DrainTimeoutsOf(config_).while_others_serve;
  const auto hand_over = [this](const std::function<void()>& done) {
    if (bucket_ == nullptr) {
      done();
    } else {
      bucket_->Finish(done);
    }
  };
  departure_.emplace(loop_, cluster::Departure::Deps{*cluster_, hand_over, *page_, drain_max},
                     [this] { Leave(Ending::kExit); });
}

void ControlPlane::Leave(Ending ending) {
  cluster_->Leave([this, ending] { on_end_(ending); });
}

}  // namespace aurora::clustersim
