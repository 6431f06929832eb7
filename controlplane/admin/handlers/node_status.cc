// GetNodeStatus: the state of this node, its faults, and on request those of its cluster.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controlplane/admin/handlers/cluster_api.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/admin/handlers/policy/own_providers.h"
#include "controlplane/admin/handlers/policy/prices.h"
#include "controlplane/admin/handlers/policy/reference_finder.h"
#include "controlplane/admin/handlers/policy/undescribed.h"
#include "controlplane/admin/handlers/retirements/watch.h"
#include "controlplane/admin/handlers/traffic/keys_and_limits.h"
#include "controlplane/changes/watch/failure_watch.h"
#include "controlplane/verdicts/key_names.h"
#include "controlplane/verdicts/status.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// One call. Each step starts the next one, so only one thread at a time uses it.
class NodeStatusCall : public std::enable_shared_from_this<NodeStatusCall> {
 public:
  NodeStatusCall(const Deps& deps, v1::GetNodeStatusRequest request, Reply<v1::GetNodeStatusResponse> reply)
      : deps_(deps), request_(std::move(request)), reply_(std::move(reply)) {}

  void Start() {
    const NodeFacts facts = deps_.facts();
    Describe(facts);
    AddWarnings(facts);
    AddProblems(facts);

    const store::StoreState state = deps_.store->state();
    out_.set_store_state(state.state == store::State::kOpen ? "ok" : state.reason);
    if (state.state != store::State::kOpen) {
      faults_.push_back({Code::kStoreUnavailable, "policy store: " + state.reason});
      AskCluster();  // There is a status even when nothing can be read.
    } else if (deps_.references == nullptr) {
      ReadStore();
    } else {
      deps_.references->LookAtAll([self = shared_from_this()](const std::vector<std::string>& warnings) {
        faults::Append(Code::kPolicyWarning, warnings, self->faults_);
        self->AddRetirements();
      });
    }
  }

 private:
  using Code = faults::Code;

  void Describe(const NodeFacts& facts) {
    out_.set_node_id(deps_.config->cluster.node_id);
    out_.set_node_name(deps_.config->cluster.node_name);
    out_.set_version(facts.version);
    out_.set_data_plane(facts.data_plane);
    if (!facts.traffic_reason.empty()) {
      out_.set_traffic_reason(facts.traffic_reason);
    }
    out_.set_applied_seq(facts.applied_seq);
    out_.set_uptime_seconds(facts.uptime_seconds);
    out_.set_cluster_enabled(deps_.config->cluster.enabled);
    out_.set_encryption_key(!deps_.config->storage.encryption_key.empty());
  }

  // The alarms come first, in `faults_` as in `warnings`.
  void AddWarnings(const NodeFacts& facts) {
    for (v1::FailureAlarm& alarm : deps_.failures->alarms()) {
      faults_.push_back({Code::kRequestsFailing, alarm.message()});
      *out_.add_alarms() = std::move(alarm);
    }
    faults::Append(Code::kBudgetSpent, deps_.failures->spent_budgets(), faults_);
    faults::Append(Code::kSettingsWarning, deps_.config->warnings, faults_);
    faults::Append(Code::kSettingsWarning, facts.warnings, faults_);
    if (facts.export_oldest_us.has_value()) {
      AddExportLag(*facts.export_oldest_us / 1000);
    }
  }

  // A lag is only a warning, so that an outage of the collector does not hold up a rollout.
  void AddExportLag(int64_t oldest_ms) {
    constexpr int64_t kWarnedFromS = 60;
    const int64_t now_ms = deps_.unix_ms();
    const int64_t lag_s = oldest_ms == 0 || oldest_ms > now_ms ? 0 : (now_ms - oldest_ms) / 1000;
    out_.set_export_lag_seconds(lag_s);
    if (lag_s >= kWarnedFromS) {
      faults_.push_back(
          {Code::kExportBehind, absl::StrCat("the export of records is ", lag_s,
                                             " s behind; check the collector and the log of the data plane")});
    }
  }

  void AddProblems(const NodeFacts& facts) {
    if (facts.data_plane == "down") {
      faults_.push_back({Code::kDataPlaneDown, faults::kDataPlaneIsDown});
    } else if (faults::IsFrozen(facts.traffic_reason)) {
      faults_.push_back({Code::kDataPlaneFrozen, faults::kDataPlaneIsFrozen});
    } else if (facts.data_plane != "up") {
      faults_.push_back({Code::kDataPlaneDraining, "data plane is " + facts.data_plane});
    }
    faults::Append(Code::kNodeProblem, facts.problems, faults_);
    faults::Append(Code::kSettingsNotApplied, facts.overdue, faults_);
  }

  void AddRetirements() {
    deps_.retirements->Warnings([self = shared_from_this()](const std::vector<std::string>& warnings) {
      faults::Append(Code::kModelRetiring, warnings, self->faults_);
      self->ReadStore();
    });
  }

  // On a full disk, a read fails together with the writes of its batch.
  void ReadStore() {
    deps_.store->Read(
        [self = shared_from_this()](store::Reader& reader) { return self->Read(reader); },
        [self = shared_from_this()](const absl::Status& status) {
          if (!status.ok()) {
            self->faults_.push_back({Code::kStoreUnavailable, absl::StrCat("policy store: ", status.message())});
          }
          self->AskCluster();
        });
  }

  absl::Status Read(store::Reader& reader) {
    NameKeys(reader);
    const int64_t now_s = deps_.unix_ms() / 1000;
    AURORA_RETURN_IF_ERROR(WarnOfOldCatalog(reader, now_s, out_));
    if (out_.has_catalog_warning()) {
      faults_.push_back({Code::kCatalogOld, out_.catalog_warning()});
    }

    AURORA_ASSIGN_OR_RETURN(const schema::Position head, reader.Head());
    out_.set_committed_seq(static_cast<int64_t>(head.seq));
    if (head.seq > 0) {  // It is the number in aurora_config_revision_info. A fresh node has none.
      out_.set_config_revision(absl::StrCat(absl::Hex(head.seq)));
    }
    AURORA_RETURN_IF_ERROR(CountEntities(reader));
    return request_.undescribed() ? AddUndescribed(reader, deps_.config->admin.oidc, now_s * 1000, out_)
                                  : absl::OkStatus();
  }

  void NameKeys(store::Reader& reader) {
    const verdicts::NameOfKey name_of = [&reader](const std::string& id) { return KeyName(reader, id); };
    for (faults::Fault& fault : faults_) {
      fault.text = verdicts::WithKeyNames(fault.text, name_of);
    }
    for (v1::FailureAlarm& alarm : *out_.mutable_alarms()) {
      alarm.set_message(verdicts::WithKeyNames(alarm.message(), name_of));
    }
  }

  absl::Status CountEntities(store::Reader& reader) {
    AURORA_ASSIGN_OR_RETURN(const int64_t keys, reader.CountLive(schema::kAuthKey));
    AURORA_ASSIGN_OR_RETURN(const int64_t models, reader.CountLive(schema::kModel));
    AURORA_ASSIGN_OR_RETURN(const int64_t aliases, reader.CountLive(schema::kAlias));
    AURORA_ASSIGN_OR_RETURN(int64_t providers, reader.CountLive(schema::kProvider));
    for (const config::ProviderConfig& own : deps_.config->providers) {
      if (GetLive(reader, schema::kProvider, own.name).ok()) {
        faults_.push_back({Code::kPolicyWarning, ReplacementWarning(*deps_.config, reader, own.name)});
      } else {
        ++providers;
      }
    }

    out_.set_auth_keys(static_cast<int32_t>(keys));
    out_.set_providers(static_cast<int32_t>(providers));
    out_.set_models(static_cast<int32_t>(models));
    out_.set_aliases(static_cast<int32_t>(aliases));
    return absl::OkStatus();
  }

  void AskCluster() {
    if (!request_.with_cluster() || deps_.cluster == nullptr) {
      Finish();
      return;
    }
    deps_.cluster->Status([self = shared_from_this()](absl::StatusOr<v1::GetClusterStatusResponse> cluster) {
      if (!cluster.ok()) {
        self->reply_(cluster.status());
        return;
      }
      *self->out_.mutable_cluster() = *std::move(cluster);
      self->Finish();
    });
  }

  void Finish() {
    for (const faults::Fault& fault : faults_) {
      verdicts::AddFault(fault, out_);
    }
    for (int i = 0; i < out_.alarms_size(); ++i) {
      if (out_.alarms(i).undoable()) {
        out_.mutable_faults(i)->set_change_id(out_.alarms(i).change_id());
      }
    }
    verdicts::JudgeNode(out_);
    reply_(std::move(out_));
  }

  const Deps& deps_;
  const v1::GetNodeStatusRequest request_;
  const Reply<v1::GetNodeStatusResponse> reply_;
  faults::Faults faults_;
  v1::GetNodeStatusResponse out_;
};

}  // namespace

void NodeCalls::Handle(const Caller& /*c*/, const v1::GetNodeStatusRequest& r, Reply<v1::GetNodeStatusResponse> reply) {
  std::make_shared<NodeStatusCall>(deps_, r, std::move(reply))->Start();
}

}  // namespace aurora::admin
