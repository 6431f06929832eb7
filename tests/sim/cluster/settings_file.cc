#include "tests/sim/cluster/settings_file.h"

#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "controlplane/peers/calls.h"
#include "shared/log/log.h"
#include "shared/schema/kinds.h"

namespace aurora::clustersim {
namespace {

constexpr const char* kAgreedRow = "(agreed)";
constexpr Duration kFileCallsWithin = Seconds(10);

// The version is the whole file, so the agreed version is also the baseline of the next edits.
std::string VersionOfFile(const SettingsFile& file) {
  return absl::StrJoin(file, ",", absl::PairFormatter("="));
}

startup_policy::Bucket BucketForFile(const config::Config& config, const BucketService& service) {
  return {.take_turn = nullptr,
          .holds_claim = [&service] { return service.report().writes && service.report().problem.empty(); },
          .explain_wait = [&config](const std::string& reason) { return bucket::PublishAwaits(config, reason); }};
}

}  // namespace

SettingsFile StoredFields(const config::Config& config) {
  const auto reader = store::Reader::Open(config.storage.state_dir + "/aurora.db").value();
  SettingsFile fields;
  for (const store::Entry& entry : reader->Changes(0, store::kListMax).value()) {
    if (entry.kind == schema::kAppliedFile && entry.resolved.has_value() && entry.id != kAgreedRow) {
      fields[entry.id] = *entry.resolved;
    }
  }
  return fields;
}

store::WriteRequest WriteOfField(const std::string& field, const std::optional<std::string>& value) {
  const auto edit =
      [value](const store::EditContext& /*context*/) -> absl::StatusOr<std::optional<replication::Write>> {
    replication::Write write;
    write.spec = value.value_or("");
    write.deleted = !value.has_value();
    return std::optional(std::move(write));
  };
  return {.kind = std::string(schema::kAppliedFile), .id = field, .edit = edit};
}

FileService::FileService(Deps deps)
    : deps_(std::move(deps)),
      rollout_(BucketForFile(deps_.config, deps_.bucket), *this, /*has_file=*/true),
      fiber_([this](Fiber& /*fiber*/) { Run(); }) {}

void FileService::Run() {
  rollout_.SetVersion(VersionOfFile(deps_.file));
  while (!deps_.bucket.IsLoaded() || !HasCaughtUp()) {
    if (!Sleep(Ms(200))) {
      return;
    }
  }

  // The first file of a cluster needs no agreement.
  if (!IsLeaf() && AgreedVersion().value_or("unknown").empty()) {
    ApplyAgreed().IgnoreError();  // It fails only if the node stops.
  }
  may_serve_ = rollout_.AwaitStart([](const std::string& /*reason*/) {});
  for (Duration pause; may_serve_ && Sleep(pause);) {
    pause = rollout_.Step();
  }
}

bool FileService::HasCaughtUp() {
  const auto ask = [&cluster = deps_.cluster](const auto& reply) { cluster.SyncStatus(reply); };
  return fiber_.Await<v1::GetSyncStatusResponse>(kFileCallsWithin, ask)
      .value_or(v1::GetSyncStatusResponse())
      .caught_up();
}

peers::Responses FileService::AskForFileVersions() {
  const auto ask = [&cluster = deps_.cluster](const auto& reply) {
    cluster.CallGroup(peers::Group::kAll, peers::kFileVersion, {},
                      [reply](peers::Responses responses) { reply(std::move(responses)); });
  };
  return fiber_.Await<peers::Responses>(kFileCallsWithin, ask).value_or(peers::Responses());
}

void FileService::Warn(const std::string& text) {
  log::Warn(text);
}

absl::StatusOr<std::string> FileService::AgreedVersion() {
  return fiber_.Await<std::string>(kFileCallsWithin, [&store = deps_.store](const auto& reply) {
    const auto version = std::make_shared<std::string>();
    const auto read = [version](store::Reader& reader) {
      *version = reader.Get(schema::kAppliedFile, kAgreedRow).value_or(store::Entry()).resolved.value_or("");
      return absl::OkStatus();
    };
    store.Read(read, [version, reply](const absl::Status& /*status*/) { reply(*version); });
  });
}

absl::Status FileService::ApplyAgreed() {
  AURORA_ASSIGN_OR_RETURN(const std::string agreed, AgreedVersion());
  SettingsFile before;
  for (const absl::string_view field : absl::StrSplit(agreed, ',', absl::SkipEmpty())) {
    before.insert(absl::StrSplit(field, '='));
  }

  for (const auto& [field, value] : deps_.file) {
    if (before[field] != value) {
      AURORA_RETURN_IF_ERROR(Write(field, value));
    }
  }
  for (const auto& [field, value] : before) {
    if (!deps_.file.contains(field)) {
      AURORA_RETURN_IF_ERROR(Write(field, std::nullopt));
    }
  }
  deps_.store.AppendEvent("info", "settings_applied", "applies the file " + VersionOfFile(deps_.file));
  return Write(kAgreedRow, VersionOfFile(deps_.file));
}

absl::Status FileService::Write(const std::string& field, const std::optional<std::string>& value) {
  const auto submit = [&store = deps_.store, field, value](const auto& reply) {
    store.Submit(WriteOfField(field, value), reply);
  };
  return fiber_.Await<store::WriteResult>(kFileCallsWithin, submit).status();
}

absl::StatusOr<std::string> FileService::FindRejectedCredential() {
  const auto credential = deps_.file.find("credential");
  const bool is_rejected = credential != deps_.file.end() && credential->second == kMistyped;
  return std::string(is_rejected ? "the provider rejects the credential, and the stored one works" : "");
}

}  // namespace aurora::clustersim
