#include "controlplane/bucket/driver/backups.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controlplane/bucket/driver/own_cluster.h"
#include "controlplane/policy/backup/schedule.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"

namespace aurora::bucket {
namespace {

constexpr size_t kPieceBytes = size_t{8} << 20;
constexpr std::string_view kBackupsFolder = "backups/";
constexpr std::string_view kIndexName = "/index";
constexpr Duration kUploadRetry = Duration::Seconds(30);

std::string FolderOf(const std::string& name) {
  const bool is_plain = http::PercentEncoded(name) == name && !name.starts_with('.');
  return std::string(kBackupsFolder) + (is_plain ? name : ShortCode(name));
}

std::string IndexOf(const std::string& name) {
  return FolderOf(name) + std::string(kIndexName);
}

int64_t CreatedMs(const v1::Backup& backup) {
  return backup.created_at().seconds() * 1000 + backup.created_at().nanos() / 1'000'000;
}

// The rules for local files decide here too, with the name in place of the path.
backup::BackupFile AsFile(const v1::Backup& backup) {
  backup::BackupFile file{.name = backup.name(), .info = {}, .problem = backup.problem()};
  file.info.path = backup.name();
  file.info.created_ms = CreatedMs(backup);
  file.info.node_uid = backup.node_uid();
  file.info.cluster_id = backup.cluster_id();
  file.info.contents.lacks.assign(backup.lacks().begin(), backup.lacks().end());
  return file;
}

}  // namespace

void Backups::Run(std::function<absl::Status()> work, Done done) {
  service::Executor::Task task = [this, work = std::move(work), done = std::move(done)](bool run) {
    done(run ? WithContext(config_.storage.bucket_url, work()) : Unavailable("this node is stopping or busy"));
  };
  if (!worker_.Post(task)) {
    task(/*run=*/false);
  }
}

void Backups::List(admin::Reply<v1::ListBackupsResponse> reply) {
  const auto response = std::make_shared<v1::ListBackupsResponse>();
  const auto list = [this, response]() -> absl::Status {
    AURORA_ASSIGN_OR_RETURN(const std::vector<v1::Backup> backups, ListNow());
    response->mutable_backups()->Assign(backups.begin(), backups.end());
    return absl::OkStatus();
  };
  Run(list, [response, reply](const absl::Status& status) {
    if (status.ok()) {
      reply(std::move(*response));
    } else {
      reply(status);
    }
  });
}

void Backups::Upload(const v1::Backup& backup, Done done) {
  Run([this, backup] { return UploadNow(backup); }, std::move(done));
}

void Backups::Fetch(const std::string& name, Done done) {
  Run([this, name] { return FetchNow(name); }, std::move(done));
}

void Backups::Delete(const std::string& name, Done done) {
  Run([this, name] { return DeleteNow(name); }, std::move(done));
}

void Backups::Schedule(const v1::Backup& backup) {
  const std::lock_guard lock(mutex_);
  scheduled_ = backup;
}

void Backups::Tick(Instant now) {
  std::unique_lock lock(mutex_);
  if (!scheduled_.has_value() || now < next_attempt_) {
    return;
  }
  next_attempt_ = Instant::Never();
  const v1::Backup backup = *std::exchange(scheduled_, std::nullopt);
  lock.unlock();

  const auto note_result = [this, backup, now](const absl::Status& status) {
    const std::lock_guard guard(mutex_);
    const bool must_repeat = !status.ok() && !absl::IsNotFound(status);
    problem_ =
        must_repeat ? absl::StrCat("the backup ", backup.name(), " is not in the bucket: ", status.message()) : "";
    next_attempt_ = must_repeat ? now + kUploadRetry : now;
    if (must_repeat && !scheduled_.has_value()) {
      scheduled_ = backup;
    }
  };
  Run([this, backup] { return UploadIfDue(backup); }, note_result);
}

std::string Backups::Problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

absl::StatusOr<std::vector<v1::Backup>> Backups::ListNow() {
  Vault& vault = connection_.vault();
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(std::string(kBackupsFolder)));
  std::vector<v1::Backup> backups;
  for (const s3::Listed& object : listed) {
    if (!object.name.ends_with(kIndexName)) {
      continue;
    }

    v1::BucketBackup index;
    const absl::Status read = vault.Read(object.name, index).status();
    const bool is_unreadable = absl::IsDataLoss(read) || absl::IsFailedPrecondition(read) || absl::IsNotFound(read);
    AURORA_RETURN_IF_ERROR(is_unreadable ? absl::OkStatus() : read);

    v1::Backup& backup = backups.emplace_back();
    if (is_unreadable || !backup.ParseFromString(index.description())) {
      const size_t size = object.name.size() - std::min(object.name.size(), kBackupsFolder.size() + kIndexName.size());
      backup.set_name(http::PercentEncoded(object.name.substr(kBackupsFolder.size(), size)));
      backup.set_problem("it is damaged, or encrypted with another key");
    }
    backup.set_bucket_url(config_.storage.bucket_url);
  }
  return backups;
}

absl::Status Backups::UploadNow(const v1::Backup& backup) {
  AURORA_RETURN_IF_ERROR(CheckOwnBucket(config_, connection_.vault()));
  v1::BucketBackup index;
  index.set_description(backup.SerializeAsString());
  absl::Status status = UploadPieces(backup.name(), index);

  // The index comes last, so a backup that is listed is whole.
  Vault& vault = connection_.vault();
  if (status.ok()) {
    status = vault.Write(IndexOf(backup.name()), index, /*condition=*/"").status();
    if (!absl::IsAborted(status)) {
      return status;
    }

    // A write whose response was lost is repeated, and then meets itself.
    v1::BucketBackup stored;
    AURORA_RETURN_IF_ERROR(vault.Read(IndexOf(backup.name()), stored).status());
    if (stored.SerializeAsString() == index.SerializeAsString()) {
      return absl::OkStatus();
    }
    status = AlreadyExists("it has another backup of this name");
  }

  for (const std::string& piece : index.pieces()) {
    if (!vault.store().Delete(piece).ok()) {
      break;
    }
  }
  return status;
}

absl::Status Backups::UploadPieces(const std::string& name, v1::BucketBackup& index) {
  const std::string path = backup::BackupPath(config_.storage.BackupDir(), name);
  std::ifstream file(path, std::ios::binary);
  if (!file.is_open()) {
    return NotFound(path + " cannot be opened");
  }

  Vault& vault = connection_.vault();
  std::string buffer(kPieceBytes, '\0');
  while (file.read(buffer.data(), kPieceBytes) || file.gcount() > 0) {
    const std::string piece = FolderOf(name) + "/" + RandomName();
    AURORA_ASSIGN_OR_RETURN(const std::string bytes,
                            vault.Encrypt(piece, {buffer.data(), static_cast<size_t>(file.gcount())}));
    index.add_pieces(piece);
    AURORA_RETURN_IF_ERROR(vault.store().Put(piece, bytes, std::nullopt).status());
  }
  return file.bad() ? Unavailable(path + " cannot be read") : absl::OkStatus();
}

// Every node makes a backup soon after its start, so nodes that are replaced often would displace the older ones.
absl::Status Backups::UploadIfDue(const v1::Backup& backup) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<v1::Backup> stored, ListNow());
  const int64_t distance_min_ms = config_.storage.backup_interval.millis() * 9 / 10;
  std::vector<backup::BackupFile> files;
  for (const v1::Backup& other : stored) {
    const bool is_of_series =
        other.name().starts_with(backup::kScheduledPrefix) && other.cluster_id() == backup.cluster_id();
    if (is_of_series && CreatedMs(other) > CreatedMs(backup) - distance_min_ms &&
        CreatedMs(other) < CreatedMs(backup) + 2 * distance_min_ms) {
      return absl::OkStatus();
    }
    files.push_back(AsFile(other));
  }

  AURORA_RETURN_IF_ERROR(UploadNow(backup));
  store_.AppendEvent("info", "backup_uploaded", "backup " + backup.name() + " is in " + config_.storage.bucket_url);
  for (const std::string& name : backup::ExpiredBackups(files, AsFile(backup).info, config_.storage.backup_keep)) {
    AURORA_RETURN_IF_ERROR(DeleteNow(name));
  }
  return absl::OkStatus();
}

absl::Status Backups::FetchNow(const std::string& name) {
  Vault& vault = connection_.vault();
  v1::BucketBackup index;
  AURORA_RETURN_IF_ERROR(vault.Read(IndexOf(name), index).status());

  const std::string dir = config_.storage.BackupDir();
  std::error_code error;
  std::filesystem::create_directories(dir, error);
  const std::string path = backup::BackupPath(dir, name);
  const std::string partial = dir + "/fetching";
  std::ofstream file(partial, std::ios::binary | std::ios::trunc);

  const auto append = [&](const std::string& piece) -> absl::Status {
    const absl::StatusOr<s3::Object> object = vault.store().Get(piece);
    AURORA_RETURN_IF_ERROR(absl::IsNotFound(object.status()) ? DataLoss(piece + " is missing") : object.status());
    AURORA_ASSIGN_OR_RETURN(const crypto::Secret bytes, vault.Decrypt(piece, object->bytes));
    AURORA_RETURN_IF_ERROR(backup::CheckFreeSpace(dir, config_.storage.state_dir + "/aurora.db", {}, bytes.size()));
    return file << bytes.Reveal() << std::flush ? absl::OkStatus() : Unavailable(partial + " cannot be written");
  };
  for (const std::string& piece : index.pieces()) {
    if (absl::Status status = append(piece); !status.ok()) {
      std::filesystem::remove(partial, error);
      return status;
    }
  }

  // The copy is verified before each use, and the bucket keeps the original, so it is not synced.
  std::filesystem::rename(partial, path, error);
  return error ? Unavailable(path + ": " + error.message()) : absl::OkStatus();
}

absl::Status Backups::DeleteNow(const std::string& name) {
  s3::ObjectStore& objects = connection_.vault().store();
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, objects.List(FolderOf(name) + "/"));
  if (listed.empty()) {
    return NotFound("it has no such backup");
  }

  AURORA_RETURN_IF_ERROR(CheckOwnBucket(config_, connection_.vault()));
  AURORA_RETURN_IF_ERROR(objects.Delete(IndexOf(name)));
  for (const s3::Listed& object : listed) {
    AURORA_RETURN_IF_ERROR(objects.Delete(object.name));
  }
  return absl::OkStatus();
}

}  // namespace aurora::bucket
