#include "controlplane/startup_policy/state_files.h"

#include <fstream>

#include <sys/stat.h>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"

namespace aurora::startup_policy {
namespace {

std::string RecordPath(const std::string& state_dir) {
  return state_dir + "/settings_policy";
}

}  // namespace

Record ReadRecord(const std::string& state_dir) {
  Record record;
  std::ifstream file(RecordPath(state_dir));
  file >> record.is_new_in_cluster >> record.fingerprint.documents;
  for (std::string document, secret; file >> document >> secret;) {
    record.fingerprint.secrets[document] = secret;
  }
  return record;
}

absl::Status WriteRecord(const std::string& state_dir, const Record& record) {
  std::string text = absl::StrCat(record.is_new_in_cluster ? "1 " : "0 ", record.fingerprint.documents, "\n");
  for (const auto& [document, secret] : record.fingerprint.secrets) {
    absl::StrAppend(&text, document, " ", secret, "\n");
  }
  return WriteStateFile(RecordPath(state_dir), text);
}

absl::Status WriteStateFile(const std::string& path, std::string_view content) {
  const std::string folder = path.substr(0, path.rfind('/'));
  if (::mkdir(folder.c_str(), 0700) == 0) {
    AURORA_RETURN_IF_ERROR(config::SyncParent(folder));
  }
  return config::ReplaceFile(path, content);
}

}  // namespace aurora::startup_policy
