// Machine: one simulated computer with the two processes of a node, and all that can be done to it. Each action is
// noted in the history. Thread: one. Requires: no simulated process is running when a method is called.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "shared/config/config.h"
#include "tests/sim/cluster/control_plane.h"
#include "tests/sim/cluster/data_plane.h"
#include "tests/sim/cluster/kernel.h"

namespace aurora::clustersim {

// Environment variables, as an operator would set them.
using Settings = config::Environment;

enum class Programs { kControlPlane, kDataPlane, kBoth };

// The cluster reacts to a loss within seconds. After a start or a repair, it also has to connect and catch up.
enum class Change { kLoss, kRecovery };

class Machine {
 public:
  struct Observer {
    std::function<void(Change)> on_change;
    std::function<void(std::string)> on_error;
  };

  // The machine is off, and its disk is the empty `directory`.
  Machine(Host& host, std::string directory, Settings settings, Observer observer);
  ~Machine();

  // Boots the machine if it is off, and starts those of the programs that do not run.
  void Start(Programs programs = Programs::kBoth);
  // Sends SIGTERM, so the programs run for some more seconds.
  void Stop(Programs programs = Programs::kBoth);
  void Kill(Programs programs = Programs::kBoth);
  void Freeze(Programs programs = Programs::kBoth);
  void Thaw();
  // Unlike after Kill, the peers are not told that the connections have ended.
  void PowerOff();

  // These three turn the machine off first.
  void LoseDisk();
  void ChangeAddress();
  void Destroy();
  // Starts a new machine with an empty disk and a new address in place of this one, which may be destroyed.
  void Replace();

  // Turns this machine off, and replaces its disk with a snapshot of the other one's.
  void CopyDiskOf(const Machine& original);

  void SetDiskStalled(bool stalled);
  void SetClockError(Duration error);
  void SetProviderReachable(bool reachable);
  // The setting applies from the next start on. An empty value removes it.
  void Set(const std::string& variable, const std::string& value);
  // It also applies from the next start on. Requires: the node has a bucket.
  void SetFile(SettingsFile file) { file_ = std::move(file); }

  const std::string& name() const { return host_.name; }
  Host& host() const { return host_; }
  // Returns the settings of the latest start.
  const config::Config& config() const { return *config_; }
  // It is on the disk, and only a world with Spending fills it.
  Ledger& ledger() { return ledger_; }
  const Ledger& ledger() const { return ledger_; }
  const SettingsFile& file() const { return file_; }
  // Returns for how long the control plane has been off after an orderly stop.
  Duration LeftFor() const { return left_at_ == Instant::Never() ? Duration() : Kernel::Get().now() - left_at_; }
  bool is_witness() const;
  bool destroyed() const { return destroyed_; }
  bool provider_reachable() const { return provider_reachable_; }
  // Returns when the machine got its present disk.
  Instant joined() const { return disk_created_; }
  // Returns true if a data plane has been ready with the present disk.
  bool has_served_from_disk() const {
    return has_served_ || (data_.program != nullptr && data_.program->has_been_ready());
  }
  bool IsStopping() const;
  // Returns the cluster to which the disk belongs, also while the machine is off.
  std::string LastClusterId() const { return control_.program == nullptr ? last_cluster_id_ : ClusterId(); }

  bool Runs(Programs programs) const;
  // These two return null unless the program runs and is not frozen.
  ControlPlane* control_plane() const { return control_.Responsive(); }
  DataPlane* data_plane() const { return data_.Responsive(); }
  // Runs `function` with the clocks and sockets of the control plane, which must be running.
  void InControlPlane(absl::FunctionRef<void()> function) const;
  void InDataPlane(absl::FunctionRef<void()> function) const { Kernel::Get().In(data_.process, function); }

  // Returns the status 0 if the data plane does not respond.
  probes::OpsAnswer Probe(std::string_view path) const;
  bool IsReady() const { return Probe("/readyz").status == 200; }
  // Returns the body of /readyz, also while the node is set up for its bucket.
  std::string WhyUnready() const;
  bool TakesTraffic() const { return Probe("/traffic").status == 200; }
  bool HoldsLease() const;
  bool StandsIn() const;
  // Returns the id of the node to which the data plane forwards what it cannot serve, or "".
  std::string ForwardsTo() const;
  bool OthersServe() const;
  bool Accepts(const std::string& key) const { return data_plane() != nullptr && data_plane()->Accepts(key); }
  bool IsLeaf() const { return control_.program != nullptr && control_.program->cluster().IsLeaf(); }
  // Returns "" unless the control plane runs and belongs to a cluster.
  std::string ClusterId() const { return control_.program == nullptr ? "" : control_.program->cluster().ClusterId(); }

 private:
  // A process without a program is waiting for the other one to release the state directory.
  template <class Program>
  struct Slot {
    Program* Responsive() const { return process != nullptr && !process->frozen ? program.get() : nullptr; }

    Process* process = nullptr;
    std::shared_ptr<const config::Config> config;
    std::unique_ptr<Program> program;
  };

  void Note(Change change, std::string_view text, Programs programs = Programs::kBoth) const;
  void Boot();
  void ForgetDisk();
  absl::Status LoadConfig();
  void BeginBucketSetup();
  absl::Status CompleteSwitch();
  void OpenControlPlane(Instant patience_ends);
  void OpenDataPlane();
  template <class Program>
  void Close(Slot<Program>& slot);
  template <class Program>
  void Abort(Slot<Program>& slot);
  template <class F>
  bool ReadPage(const F& read) const;

  Host& host_;
  const std::string directory_;
  Settings settings_;
  const Observer observer_;
  std::shared_ptr<const config::Config> config_;

  Slot<ControlPlane> control_;
  Slot<DataPlane> data_;
  std::unique_ptr<Fiber> bucket_setup_;  // It runs in the process of the control plane.
  Ledger ledger_;
  SettingsFile file_;
  Instant left_at_ = Instant::Never();
  bool provider_reachable_ = true;
  bool destroyed_ = false;
  bool has_served_ = false;
  std::string last_cluster_id_;
  Instant disk_created_;
};

}  // namespace aurora::clustersim
