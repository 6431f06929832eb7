#include "tests/sim/cluster/machine.h"

#include <cstring>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "controlplane/cluster/node_db/cluster_switch.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/rolepage/boottime.h"
#include "shared/rolepage/switch_file.h"
#include "tests/sim/cluster/history.h"
#include "tests/sim/cluster/network.h"

namespace aurora::clustersim {
namespace {

constexpr Duration kOpenAgainAfter = Ms(100);
constexpr int64_t kDriftPpmMax = 200;

bool Includes(Programs programs, Programs one) {
  return programs == one || programs == Programs::kBoth;
}

}  // namespace

Machine::Machine(Host& host, std::string directory, Settings settings, Observer observer)
    : host_(host),
      directory_(std::move(directory)),
      settings_(std::move(settings)),
      observer_(std::move(observer)),
      disk_created_(Kernel::Get().now()) {
  Network::Get().AssignAddress(host_);
  AURORA_CHECK(std::filesystem::create_directories(directory_));
  if (const auto region = settings_.find("CLUSTER_REGION"); region != settings_.end()) {
    host_.region = region->second;
  }
}

Machine::~Machine() {
  host_.up = false;
  Abort(data_);
  Abort(control_);
  host_.waiting_for_disk.clear();
}

void Machine::Note(Change change, std::string_view text, Programs programs) const {
  const char* const which = programs == Programs::kControlPlane ? " its control plane"
                            : programs == Programs::kDataPlane  ? " its data plane"
                                                                : "";
  History::Get()->Add(name(), "* " + std::string(text) + which);
  observer_.on_change(change);
}

void Machine::Boot() {
  Kernel& kernel = Kernel::Get();
  host_.up = true;
  host_.uptime_offset = Instant() - kernel.now() + kernel.Between(Seconds(20), Seconds(100'000));
  host_.drift_ppm = static_cast<int64_t>(kernel.rng().Below(2 * kDriftPpmMax)) - kDriftPpmMax;
  host_.page = std::make_unique<rolepage::Page>();
}

absl::Status Machine::LoadConfig() {
  config::LoadOptions options{.config_path = "", .environment = settings_};
  options.environment.insert({{"CLUSTER_NODE_ID", name()},
                              {"CLUSTER_BIND_ADDR", FormatIp(host_.ip)},
                              {"CLUSTER_SYNC_BIND_ADDR", FormatIp(host_.ip)},
                              {"AURORA_STORAGE_STATE_DIR", directory_},
                              {"AURORA_STORAGE_RUNTIME_DIR", directory_ + "/run"}});
  AURORA_ASSIGN_OR_RETURN(config::Config config, config::Load(options));
  config_ = std::make_shared<const config::Config>(std::move(config));
  return absl::OkStatus();
}

void Machine::Start(Programs programs) {
  AURORA_CHECK(!destroyed_);
  Note(Change::kRecovery, "starts", programs);
  if (!host_.up) {
    Boot();
  }
  if (const absl::Status loaded = LoadConfig(); !loaded.ok()) {
    observer_.on_error(absl::StrCat(name(), " rejects its settings: ", loaded.message()));
    return;
  }

  Kernel& kernel = Kernel::Get();
  if (Includes(programs, Programs::kControlPlane) && control_.process == nullptr) {
    left_at_ = Instant::Never();
    control_.process = kernel.Spawn(host_, "cp");
    control_.config = config_;
    kernel.After(kernel.Between(Ms(1), Ms(50)), control_.process,
                 [this] { OpenControlPlane(Kernel::Get().now() + identity::kDataPlaneStopsWithin); });
  }
  if (Includes(programs, Programs::kDataPlane) && data_.process == nullptr && !is_witness()) {
    data_.process = kernel.Spawn(host_, "dp");
    data_.config = config_;
    kernel.After(kernel.Between(Ms(1), Ms(50)), data_.process, [this] { OpenDataPlane(); });
  }
}

void Machine::BeginBucketSetup() {
  const auto open_with_new_settings = [this] {
    bucket_setup_.reset();
    AURORA_CHECK(LoadConfig().ok());
    control_.config = config_;
    OpenControlPlane(Kernel::Get().now() + identity::kDataPlaneStopsWithin);
  };
  bucket_setup_ = std::make_unique<Fiber>([this, open_with_new_settings](Fiber& fiber) {
    if (SetUpForBucket(*control_.config, fiber)) {
      Kernel::Get().After(Ms(1), control_.process, open_with_new_settings);
    }
  });
}

// A node that yields through its bucket is an empty one afterwards.
absl::Status Machine::CompleteSwitch() {
  const bool was_set_up = !config::AwaitsBucketSetup(*control_.config);
  AURORA_RETURN_IF_ERROR(identity::CompleteSwitch(directory_, /*patience=*/Duration()));
  if (!was_set_up || !config::AwaitsBucketSetup(*control_.config)) {
    return absl::OkStatus();
  }

  ForgetDisk();
  AURORA_RETURN_IF_ERROR(LoadConfig());
  control_.config = config_;
  return absl::OkStatus();
}

void Machine::OpenControlPlane(Instant patience_ends) {
  Kernel& kernel = Kernel::Get();
  const bool awaits_data_plane = rolepage::SwitchIsPending(directory_) && data_.program != nullptr;
  if (host_.disk_stalled || (awaits_data_plane && kernel.now() < patience_ends)) {
    kernel.After(kOpenAgainAfter, control_.process, [this, patience_ends] { OpenControlPlane(patience_ends); });
    return;
  }

  if (const absl::Status switched = CompleteSwitch(); !switched.ok()) {
    observer_.on_error(absl::StrCat(name(), " cannot complete its switch: ", switched.message()));
    return;
  }
  if (config::AwaitsBucketSetup(*control_.config)) {
    BeginBucketSetup();
    return;
  }

  auto opened = ControlPlane::Open(*control_.config, ledger_, file_, [this](ControlPlane::Ending ending) {
    Kernel::Get().After(Ms(1), control_.process, [this, ending] {
      Close(control_);
      left_at_ = Kernel::Get().now();
      Note(Change::kLoss, "has shut down", Programs::kControlPlane);
      if (ending == ControlPlane::Ending::kReopen) {
        Start(Programs::kControlPlane);
      }
    });
  });
  if (opened.ok()) {
    control_.program = *std::move(opened);
  } else {
    observer_.on_error(absl::StrCat(name(), " cannot start its control plane: ", opened.status().message()));
  }
}

void Machine::OpenDataPlane() {
  const bool is_switching = !data_.config->storage.bucket_url.empty() && rolepage::SwitchIsPending(directory_);
  if (is_switching || config::AwaitsBucketSetup(*data_.config)) {
    Kernel::Get().After(kOpenAgainAfter, data_.process, [this] {
      data_.config = config_;  // The control plane loads the settings again after the setup.
      OpenDataPlane();
    });
    return;
  }

  const auto on_end = [this](DataPlane::Ending ending) {
    Kernel::Get().After(Ms(1), data_.process, [this, ending] {
      Close(data_);
      Note(Change::kLoss, "has shut down", Programs::kDataPlane);
      if (ending == DataPlane::Ending::kReopen) {
        Start(Programs::kDataPlane);
      }
    });
  };
  data_.program = DataPlane::Open({*data_.config, provider_reachable_, on_end}).value_or(nullptr);
  if (data_.program == nullptr) {
    Kernel::Get().After(kOpenAgainAfter, data_.process, [this] { OpenDataPlane(); });
  }
}

template <class Program>
void Machine::Close(Slot<Program>& slot) {
  has_served_ = has_served_from_disk();
  last_cluster_id_ = LastClusterId();
  if (slot.process == control_.process) {
    bucket_setup_.reset();
  }
  Kernel::Get().In(slot.process, [&slot] { slot.program.reset(); });
  slot.process->alive = false;
  slot.process = nullptr;
}

// The destructors must run, but leave no trace. A dead process sends nothing and writes no file; this undoes the rest.
template <class Program>
void Machine::Abort(Slot<Program>& slot) {
  if (slot.process == nullptr) {
    return;
  }
  const std::string page(reinterpret_cast<const char*>(host_.page.get()), sizeof(rolepage::Page));
  slot.process->alive = false;
  Close(slot);
  page.copy(reinterpret_cast<char*>(host_.page.get()), page.size());
}

void Machine::Stop(Programs programs) {
  Note(Change::kLoss, "sends SIGTERM to" + std::string(programs == Programs::kBoth ? " both processes" : ""), programs);
  const auto signal = [this](auto& slot) {
    if (slot.program == nullptr) {
      Abort(slot);
    } else {
      Kernel::Get().After(Duration(), slot.process, [&slot] { slot.program->Stop(); });
    }
  };
  if (Includes(programs, Programs::kDataPlane)) {
    signal(data_);
  }
  if (Includes(programs, Programs::kControlPlane)) {
    signal(control_);
  }
}

void Machine::Kill(Programs programs) {
  Note(Change::kLoss, programs == Programs::kBoth ? "kills both processes" : "kills", programs);
  if (Includes(programs, Programs::kDataPlane)) {
    Abort(data_);
  }
  if (Includes(programs, Programs::kControlPlane)) {
    Abort(control_);
  }
}

void Machine::Freeze(Programs programs) {
  Note(Change::kLoss, "freezes", programs);
  if (Includes(programs, Programs::kDataPlane) && data_.process != nullptr) {
    data_.process->frozen = true;
  }
  if (Includes(programs, Programs::kControlPlane) && control_.process != nullptr) {
    control_.process->frozen = true;
  }
}

void Machine::Thaw() {
  for (Process* const process : {data_.process, control_.process}) {
    if (process != nullptr && process->frozen) {
      Note(Change::kRecovery, "thaws", process == data_.process ? Programs::kDataPlane : Programs::kControlPlane);
      Kernel::Get().Thaw(*process);
    }
  }
}

void Machine::PowerOff() {
  if (std::exchange(host_.up, false)) {
    Note(Change::kLoss, "loses its power");
    Abort(data_);
    Abort(control_);
  }
}

void Machine::LoseDisk() {
  PowerOff();
  Note(Change::kLoss, "loses its disk");
  std::filesystem::remove_all(directory_);
  AURORA_CHECK(std::filesystem::create_directories(directory_));
  ForgetDisk();
}

void Machine::ForgetDisk() {
  disk_created_ = Kernel::Get().now();
  ledger_ = {};
  has_served_ = false;
  last_cluster_id_.clear();
}

void Machine::ChangeAddress() {
  PowerOff();
  Network::Get().AssignAddress(host_);
  Note(Change::kLoss, "gets the address " + FormatIp(host_.ip));
}

void Machine::Destroy() {
  PowerOff();
  Note(Change::kLoss, "is destroyed");
  destroyed_ = true;
}

void Machine::Replace() {
  destroyed_ = false;
  LoseDisk();
  ChangeAddress();
  Start();
}

void Machine::CopyDiskOf(const Machine& original) {
  LoseDisk();
  Note(Change::kLoss, "gets a copy of the disk of " + original.name());
  std::filesystem::copy(original.directory_, directory_, std::filesystem::copy_options::recursive);
}

void Machine::SetDiskStalled(bool stalled) {
  if (std::exchange(host_.disk_stalled, stalled) == stalled) {
    return;
  }
  Note(stalled ? Change::kLoss : Change::kRecovery, stalled ? "has a disk that hangs" : "has a disk that works again");
  for (Task& resume : std::exchange(host_.waiting_for_disk, {})) {
    resume();
  }
}

void Machine::SetClockError(Duration error) {
  if (std::exchange(host_.wall_error, error) != error) {
    Note(Change::kLoss, absl::StrCat("has a clock that is ", error.millis() / 1000, " s off"));
  }
}

void Machine::SetProviderReachable(bool reachable) {
  if (std::exchange(provider_reachable_, reachable) != reachable) {
    Note(Change::kRecovery, reachable ? "reaches its provider again" : "loses its provider");
  }
}

void Machine::Set(const std::string& variable, const std::string& value) {
  History::Get()->Add(name(), absl::StrCat("* sets ", variable, "=", value));
  settings_[variable] = value;
  if (value.empty()) {
    settings_.erase(variable);
  }
}

bool Machine::is_witness() const {
  const auto role = settings_.find("CLUSTER_ROLE");
  return role != settings_.end() && role->second == "witness";
}

bool Machine::Runs(Programs programs) const {
  const bool lacks_data_plane = data_.process == nullptr && (programs == Programs::kDataPlane || !is_witness());
  return !(Includes(programs, Programs::kControlPlane) && control_.process == nullptr) &&
         !(Includes(programs, Programs::kDataPlane) && lacks_data_plane);
}

bool Machine::IsStopping() const {
  return (control_.program != nullptr && control_.program->stopping()) ||
         (data_.program != nullptr && data_.program->draining());
}

void Machine::InControlPlane(absl::FunctionRef<void()> function) const {
  Kernel::Get().In(control_.process, function);
}

probes::OpsAnswer Machine::Probe(std::string_view path) const {
  if (data_plane() == nullptr) {
    return {.status = 0, .body = ""};
  }
  return Kernel::Get().In(data_.process, [&] { return data_.program->Probe(path); });
}

std::string Machine::WhyUnready() const {
  return config::AwaitsBucketSetup(*config_) ? "bucket: " + config::WhyAwaitsBucket(*config_) : Probe("/readyz").body;
}

// The page is read also for a frozen data plane, which would act on it as soon as it continues.
template <class F>
bool Machine::ReadPage(const F& read) const {
  return data_.program != nullptr &&
         Kernel::Get().In(data_.process, [&] { return read(data_.program->page(), rolepage::BoottimeNs()); });
}

bool Machine::HoldsLease() const {
  return ReadPage(std::mem_fn(&rolepage::DataPage::HoldsLease));
}

bool Machine::StandsIn() const {
  return ReadPage(std::mem_fn(&rolepage::DataPage::StandsIn));
}

bool Machine::OthersServe() const {
  return ReadPage(std::mem_fn(&rolepage::DataPage::OthersServe));
}

std::string Machine::ForwardsTo() const {
  return data_.program == nullptr ? "" : data_.program->page().nearest().value_or(rolepage::Leader()).node_id;
}

}  // namespace aurora::clustersim
