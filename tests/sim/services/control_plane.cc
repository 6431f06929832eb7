#include "tests/sim/services/control_plane.h"

#include "controlplane/changes/history/history.h"
#include "shared/schema/kinds.h"
#include "tests/sim/services/world.h"

namespace aurora::servicesim {
namespace {

class NodeClock final : public service::Clock {
 public:
  explicit NodeClock(Node& node) : node_(node) {}

  int64_t UnixMs() const override { return node_.UnixMs(); }
  void Sleep(Duration time) override { node_.scheduler.Sleep(time.millis()); }
  void Wait(std::condition_variable& /*changed*/, std::unique_lock<std::mutex>& lock, Duration at_most) override {
    lock.unlock();
    Sleep(at_most);
    lock.lock();
  }

 private:
  Node& node_;
};

// The real writer without its thread. A fixed delay keeps the requests in order.
class NodeStore final : public service::PolicyStore {
 public:
  explicit NodeStore(Node& node) : node_(node) {}

  void Read(std::function<absl::Status(store::Reader&)> read, Done done) override {
    node_.scheduler.After(1, node_.alive, [this, read, done] { done(read(node_.control->writer().reader())); });
  }
  void Background(std::function<absl::Status(store::Writer&, uint64_t)> apply, Done done) override {
    node_.scheduler.After(1, node_.alive, [this, apply, done] {
      const absl::Status status = node_.control->Write(apply);
      if (done != nullptr) {
        done(status);
      }
    });
  }
  void Transact(std::function<absl::Status(const store::Transaction&)> work, Done done) override {
    Background([work](store::Writer& writer, uint64_t) { return work({writer.reader(), nullptr}); }, done);
  }
  void AppendEvent(const std::string& severity, const std::string& type, const std::string& message) override {
    Background([=](store::Writer& writer, uint64_t at) { return writer.AppendEvent(at, severity, type, message); }, {});
  }
  void AppendAudit(const store::AuditEntry& entry) override {
    Background([=](store::Writer& writer, uint64_t at) { return writer.AppendAudit(entry, at); }, {});
  }
  void SetMeta(const std::string& key, const std::string& value) override {
    Background([=](store::Writer& writer, uint64_t) { return writer.SetMeta(key, value); }, {});
  }
  replication::Origin origin() const override { return node_.control->writer().origin(); }

 private:
  Node& node_;
};

// It restores no rows, so only the history of changes can prevent a second revert.
class CountedReversion final : public admin::Reversion {
 public:
  CountedReversion(World& world, Node& node) : world_(world), node_(node) {}

  absl::Status Run(const store::Transaction& tx, const v1::ChangeRecord& change,
                   const WhyStays& /*why_stays*/) override {
    world_.Note(node_, "reverts");
    const auto is_reached = [this](const Node& hub) { return node_.Reaches(hub); };
    if (std::exchange(world_.truth.revert_lost, false) && !std::ranges::all_of(world_.hubs(), is_reached)) {
      ++world_.truth.reverts_max;
    }
    world_.truth.reverted_ms.push_back(world_.scheduler.now());

    record_.set_id("feed" + std::to_string(world_.truth.reverted_ms.size()));
    record_.set_undoes(change.id());
    record_.set_automatic(true);
    record_.set_at_ms(node_.UnixMs());
    node_.control->services().changes().Deliver(record_);
    return changes::History(tx.reader.db()).Add(record_);
  }
  const v1::ChangeRecord* Committed() const override { return record_.id().empty() ? nullptr : &record_; }

 private:
  World& world_;
  Node& node_;
  v1::ChangeRecord record_;
};

service::Deps SimulatedDeps(Node& node) {
  service::Deps deps;
  deps.clock = std::make_shared<NodeClock>(node);
  deps.store = std::make_shared<NodeStore>(node);
  deps.new_executor = [&node](size_t waiting_max, service::Priority priority) {
    // The index of the request log concerns no other node, and would only take time.
    return node.scheduler.NewExecutor(priority == service::Priority::kIndexing ? 0 : waiting_max, node.alive);
  };
  deps.call_data_plane = [&node](const v1::DataPlaneCall& call) { return node.data->Respond(call); };

  deps.policy_path = node.folder / "aurora.db";
  deps.traffic_path = node.folder / "traffic.db";
  deps.sums_path = node.folder / "usage_sums.db";
  deps.audit_copies_path = node.folder / "audit_copies.db";
  return deps;
}

}  // namespace

ControlPlane::ControlPlane(World& world, Node& node)
    : node_(node), network_(NewNetwork(world, node)), queries_(world.scheduler.NewExecutor(64, node.alive)) {
  config_.cluster.node_id = node.id;
  service::Deps deps = SimulatedDeps(node);
  deps.config = &config_;
  deps.cluster = network_.get();

  options_.path = deps.policy_path;
  options_.fresh_node_uid = std::to_string(node.uid);
  options_.fresh_node_uid.resize(32, 'a');
  options_.epoch = world.NewId();
  options_.resolve[std::string(schema::kBudget)] = [&world](auto, auto, const auto&) {
    return std::optional(world.truth.budget);
  };
  writer_ = store::Writer::Open(options_, static_cast<uint64_t>(node.UnixMs())).value();

  const auto new_reversion = [&world, &node] { return std::make_shared<CountedReversion>(world, node); };
  services_ = std::make_unique<admin::Services>(std::move(deps), *queries_, new_reversion);
  services_->Start(calls_);
  world.scheduler.Every(world.scheduler.Between(950, 1050), node.alive, [this] { services_->Tick(node_.UnixMs()); });
}

ControlPlane::~ControlPlane() {
  services_->Stop();
  queries_->Stop();
}

absl::Status ControlPlane::Write(const std::function<absl::Status(store::Writer&, uint64_t)>& apply) {
  Must(writer_->Begin());
  absl::Status status = apply(*writer_, static_cast<uint64_t>(node_.UnixMs()));
  Must(writer_->Commit());
  return status;
}

}  // namespace aurora::servicesim
