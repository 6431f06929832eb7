#include "controlplane/startup_policy/state_files.h"

#include <fstream>
#include <vector>

#include <sys/stat.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/config/stored/write_file.h"

namespace aurora::startup_policy {
namespace {

std::string RecordPath(const std::string& state_dir) {
  return state_dir + "/settings_policy";
}

// After its first line the file has pairs of words, which are documents and their secrets. The baseline is written as
// pairs whose first word is no hash.
constexpr absl::string_view kBaselineMark = "baseline";
constexpr absl::string_view kDocumentMark = "document";
constexpr absl::string_view kFieldMark = "field";
constexpr absl::string_view kEntityMark = "entity";

void ReadPair(const std::string& name, const std::string& value, Record& record) {
  const std::vector<std::string> parts = absl::StrSplit(name, ':');
  if (parts.size() == 1) {
    record.fingerprint.secrets[name] = value;
    return;
  }

  Baseline& baseline = record.baseline.has_value() ? *record.baseline : record.baseline.emplace();
  if (parts[0] == kDocumentMark) {
    baseline.documents.try_emplace(parts[1]);
  } else if (parts[0] == kFieldMark && parts.size() == 3) {
    baseline.documents[parts[1]][parts[2]] = value;
  } else if (parts[0] == kEntityMark) {
    baseline.entities.insert(parts[1]);
  }
}

void AppendBaseline(const Baseline& baseline, std::string& text) {
  absl::StrAppend(&text, kBaselineMark, ": -\n");
  for (const auto& [document, fields] : baseline.documents) {
    absl::StrAppend(&text, kDocumentMark, ":", document, " -\n");
    for (const auto& [field, value] : fields) {
      absl::StrAppend(&text, kFieldMark, ":", document, ":", field, " ", value, "\n");
    }
  }
  for (const std::string& entity : baseline.entities) {
    absl::StrAppend(&text, kEntityMark, ":", entity, " -\n");
  }
}

}  // namespace

Record ParseRecord(std::istream& text) {
  Record record;
  text >> record.is_new_in_cluster >> record.fingerprint.documents;
  for (std::string name, value; text >> name >> value;) {
    ReadPair(name, value, record);
  }
  return record;
}

std::string FormatRecord(const Record& record) {
  std::string text = absl::StrCat(record.is_new_in_cluster ? "1 " : "0 ", record.fingerprint.documents, "\n");
  for (const auto& [document, secret] : record.fingerprint.secrets) {
    absl::StrAppend(&text, document, " ", secret, "\n");
  }
  if (record.baseline.has_value()) {
    AppendBaseline(*record.baseline, text);
  }
  return text;
}

std::string VersionOf(const Fingerprint& fingerprint) {
  return ShortHash(FormatRecord({.fingerprint = fingerprint, .baseline = {}}));
}

Record ReadRecord(const std::string& state_dir) {
  std::ifstream file(RecordPath(state_dir));
  return ParseRecord(file);
}

absl::Status WriteRecord(const std::string& state_dir, const Record& record) {
  return WriteStateFile(RecordPath(state_dir), FormatRecord(record));
}

int64_t RecordTimeMs(const std::string& state_dir) {
  constexpr int64_t kClockTickMs = 10;  // The time of a file lags behind the clock by up to one tick of the kernel.
  struct stat info{};
  if (::stat(RecordPath(state_dir).c_str(), &info) != 0) {
    return 0;
  }
  return info.st_mtim.tv_sec * 1000 + info.st_mtim.tv_nsec / 1'000'000 + kClockTickMs;
}

absl::Status WriteStateFile(const std::string& path, std::string_view content) {
  const std::string folder = path.substr(0, path.rfind('/'));
  if (::mkdir(folder.c_str(), 0700) == 0) {
    AURORA_RETURN_IF_ERROR(config::SyncParent(folder));
  }
  return config::ReplaceFile(path, content);
}

}  // namespace aurora::startup_policy
