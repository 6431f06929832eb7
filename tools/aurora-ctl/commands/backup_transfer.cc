// Copies backup files off a node and onto one, for images that have no tar or shell.
#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <memory>
#include <system_error>

#include <CLI/CLI.hpp>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/config/storage_dirs.h"
#include "shared/config/user_state.h"
#include "tools/aurora-ctl/commands/commands.h"
#include "tools/aurora-ctl/connect.h"

namespace aurora::ctl {
namespace {

struct TransferFlags {
  std::string name;
  std::string file;
  std::string addr;
};

absl::Status FileError(const std::string& path) {
  return InvalidArgument(path + ": " + std::generic_category().message(errno));
}

// A file of mode 0600 that appears under its name only when it is complete, and never replaces another.
class PendingFile {
 public:
  // The node removes files with this suffix that a crash has left in its backup folder.
  explicit PendingFile(const std::string& path) : path_(path), temporary_(path + ".tmp" + std::to_string(::getpid())) {}
  PendingFile(const PendingFile&) = delete;
  PendingFile& operator=(const PendingFile&) = delete;
  ~PendingFile() {
    if (fd_ >= 0) {
      ::close(fd_);
      ::unlink(temporary_.c_str());
    }
  }

  absl::Status Open() {
    if (::access(path_.c_str(), F_OK) == 0) {
      return AlreadyExists(path_ + ": already exists; choose another name or delete it");
    }
    fd_ = ::open(temporary_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return fd_ < 0 ? FileError(path_) : absl::OkStatus();
  }

  absl::Status Write(std::string_view data) const {
    while (!data.empty()) {
      const ssize_t written = ::write(fd_, data.data(), data.size());
      if (written <= 0) {
        return FileError(path_);
      }
      data.remove_prefix(static_cast<size_t>(written));
    }
    return absl::OkStatus();
  }

  absl::Status Commit() const {
    return ::fsync(fd_) == 0 && ::link(temporary_.c_str(), path_.c_str()) == 0 ? absl::OkStatus() : FileError(path_);
  }

 private:
  const std::string path_;
  const std::string temporary_;
  int fd_ = -1;
};

int FailTransfer(const Session& session, const absl::Status& status) {
  return session.Fail(absl::IsAlreadyExists(status) ? kConflict : kError, Std(status.message()));
}

// Otherwise the node that is called would search the cluster for each further chunk.
void UseNodeOfBackup(Session& session, const std::string& name) {
  v1::ListBackupsResponse list;
  if (session.Call(v1::ListBackupsRequest(), &list).ok() &&
      std::ranges::count(list.backups(), name, &v1::Backup::name) == 1) {
    session.client->UseNode(std::ranges::find(list.backups(), name, &v1::Backup::name)->node_id());
  }
}

int DownloadBackup(Session& session, const TransferFlags& flags) {
  const bool to_stdout = flags.file == "-";
  PendingFile file(flags.file);
  absl::Status written = to_stdout ? absl::OkStatus() : file.Open();
  v1::DownloadBackupRequest request;
  request.set_name(flags.name);
  std::string etag;
  for (bool complete = false; !complete && written.ok();) {
    v1::DownloadBackupResponse chunk;
    if (const grpc::Status status = session.Call(request, &chunk); !status.ok()) {
      return session.Fail(status);
    }
    if (request.offset() > 0 && (chunk.etag() != etag || chunk.data().empty())) {
      return session.Fail(kConflict, "the backup was replaced during the download; try again");
    }
    if (request.offset() == 0 && std::ssize(chunk.data()) < chunk.size() && session.client->node().empty()) {
      UseNodeOfBackup(session, flags.name);
    }
    etag = chunk.etag();
    request.set_offset(request.offset() + static_cast<int64_t>(chunk.data().size()));
    complete = request.offset() >= chunk.size() || chunk.data().empty();
    if (to_stdout) {
      session.out << chunk.data();
    } else {
      written = file.Write(chunk.data());
    }
  }
  if (to_stdout) {
    return kOk;
  }
  written = written.ok() ? file.Commit() : written;
  if (!written.ok()) {
    return FailTransfer(session, written);
  }
  PrintEntity(session.out, session.format, {{"name", flags.name}, {"file", flags.file}, {"bytes", request.offset()}});
  return kOk;
}

// The state directory of the `aurora run` whose socket is at `addr`; "": it is another address.
std::string StateDirOfAddress(const std::string& addr) {
  constexpr std::string_view kScheme = "unix://";
  const std::string socket = config::AdminSocket(config::UserRuntimeDir(""));
  if (!addr.starts_with(kScheme) || !addr.ends_with(socket)) {
    return "";
  }
  const std::string dir = addr.substr(kScheme.size(), addr.size() - kScheme.size() - socket.size());
  return ::access((dir + "/aurora.db").c_str(), F_OK) == 0 ? dir : "";
}

// The backup folder that the settings name. Otherwise that of the `aurora run` which the other commands call, of this
// machine's gateway, or of the user's `aurora run`.
absl::StatusOr<std::string> LocalBackupFolder(const Session& session, const std::string& addr) {
  const std::string addressed = StateDirOfAddress(addr.empty() ? Variable(session, "AURORA_CTL_ADDR") : addr);
  config::LoadOptions options;
  options.environment = session.environment;
  if (!addressed.empty()) {
    options.environment.emplace("AURORA_CONFIG", "/dev/null");  // `aurora run` does not read the system's file
  }
  AURORA_ASSIGN_OR_RETURN(const config::Config config, config::LoadStorageDirs(options));
  std::string state_dir = config.storage.state_dir;
  const bool is_default = std::any_of(config.values.begin(), config.values.end(), [](const auto& value) {
    return value.key == "storage.state_dir" && value.source == "default";
  });
  if (is_default && !addressed.empty()) {
    state_dir = addressed;
  } else if (is_default && ::access(state_dir.c_str(), F_OK) != 0) {
    state_dir = config::UserStateDir(session.environment);
  }
  struct stat database{};
  if (::stat((state_dir + "/aurora.db").c_str(), &database) != 0) {
    return WithContext("run this on a node, or set AURORA_STORAGE_STATE_DIR", FileError(state_dir + "/aurora.db"));
  }
  if (database.st_uid != ::geteuid()) {
    return InvalidArgument("run this as the node's user (uid " + std::to_string(database.st_uid) +
                           "), or the node cannot read the file");
  }
  std::string folder = config.storage.backup_dir.empty() ? state_dir + "/backups" : config.storage.backup_dir;
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST) {
    return FileError(folder);
  }
  return folder;
}

// The size that an SQLite file states in its header, and at least that of the smallest one.
uint64_t StatedFileSize(std::string_view start) {
  constexpr uint64_t kPageMin = 512;
  if (start.size() < kPageMin) {
    return kPageMin;
  }
  const auto number = [start](size_t at, size_t bytes) {
    uint64_t value = 0;
    for (const char byte : start.substr(at, bytes)) {
      value = value << 8 | static_cast<uint8_t>(byte);
    }
    return value;
  };
  const uint64_t page_bytes = number(16, 2) == 1 ? 65536 : number(16, 2);
  const bool count_is_valid = number(24, 4) == number(92, 4);
  return page_bytes * (count_is_valid ? number(28, 4) : 1);
}

absl::Status CopyToBackupFolder(const Session& session, const TransferFlags& flags, std::istream& in) {
  AURORA_ASSIGN_OR_RETURN(const std::string folder, LocalBackupFolder(session, flags.addr));
  PendingFile file(folder + "/" + flags.name + ".backup");
  AURORA_RETURN_IF_ERROR(file.Open());
  constexpr std::string_view kMagic = "SQLite format 3";
  std::array<char, 65536> buffer{};
  uint64_t stated = 0;
  uint64_t copied = 0;
  for (bool first = true; in.good(); first = false) {
    in.read(buffer.data(), buffer.size());
    const std::string_view data(buffer.data(), static_cast<size_t>(in.gcount()));
    if (first && !data.starts_with(kMagic)) {
      return InvalidArgument("--file: is not a backup, want a file from aurora-ctl backup download");
    }
    stated = first ? StatedFileSize(data) : stated;
    copied += data.size();
    AURORA_RETURN_IF_ERROR(file.Write(data));
  }
  if (in.eof() && copied < stated) {
    return InvalidArgument("--file: is truncated: it has " + std::to_string(copied) + " bytes, want at least " +
                           std::to_string(stated) + "; copy or download the backup again");
  }
  return in.eof() ? file.Commit() : InvalidArgument("--file: cannot be read");
}

int ImportBackup(Session& session, const TransferFlags& flags) {
  constexpr std::string_view kNameBytes = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._:@+-";
  constexpr std::string_view kFirstBytes = kNameBytes.substr(0, 62);
  if (flags.name.size() > 128 || flags.name.find_first_of(kFirstBytes) != 0 ||
      flags.name.find_first_not_of(kNameBytes) != std::string::npos) {
    return session.Fail(kUsage, "NAME: \"" + flags.name +
                                    "\" is not allowed, want 1 to 128 of A-Z a-z 0-9 . _ : @ + -, starting with a "
                                    "letter or digit");
  }
  std::ifstream file;
  if (flags.file != "-") {
    file.open(flags.file, std::ios::binary);
    if (!file) {
      return FailTransfer(session, FileError(flags.file));
    }
  }
  if (const absl::Status copied = CopyToBackupFolder(session, flags, file.is_open() ? file : session.in);
      !copied.ok()) {
    return FailTransfer(session, copied);
  }
  PrintEntity(session.out, session.format, {{"name", flags.name}, {"imported", true}});
  return kOk;
}

}  // namespace

void AddBackupTransfer(CLI::App& backup, std::function<int(Session&)>& action, bool& local) {
  const auto flags = std::make_shared<TransferFlags>();
  CLI::App* download = backup.add_subcommand("download", "Copy a backup from the node to a new file");
  download->add_option("NAME", flags->name)->required();
  download->add_option("-f,--file", flags->file, "Output file; - for stdout")->required();
  download->callback([&action, flags] { action = [flags](Session& s) { return DownloadBackup(s, *flags); }; });
  CLI::App* copy = backup.add_subcommand("import", "Copy a file into the backup folder of the node on this machine");
  copy->add_option("NAME", flags->name)->required();
  copy->add_option("-f,--file", flags->file, "Downloaded backup; - for stdin")->required();
  copy->callback([&backup, &action, &local, flags] {
    flags->addr = backup.get_parent()->get_option("--addr")->as<std::string>();
    action = [flags](Session& s) { return ImportBackup(s, *flags); };
    local = true;
  });
}

}  // namespace aurora::ctl
