// The files of this module in the state directory. They are not in aurora.db, because a backup carries that to other
// nodes. Thread: one at a time; the calls block. Errors: Unavailable with the path.
// Always: a file has mode 0600 and its whole content, also after a power loss.
#pragma once

#include <cstdint>
#include <istream>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "controlplane/startup_policy/decision.h"
#include "controlplane/startup_policy/edits.h"

namespace aurora::startup_policy {

struct Record {
  bool is_new_in_cluster = false;  // It stays set through restarts until the node has caught up once.
  Fingerprint fingerprint;
  std::optional<Baseline> baseline;  // Version 0.5.0 writes none.
  bool operator==(const Record&) const = default;
};

Record ParseRecord(std::istream& text);
std::string FormatRecord(const Record& record);

// Returns a short text that is equal on all nodes with the same policy and secrets in their files.
std::string VersionOf(const Fingerprint& fingerprint);

// A missing file gives an empty record, as after a start without `policy`.
Record ReadRecord(const std::string& state_dir);
absl::Status WriteRecord(const std::string& state_dir, const Record& record);
// Returns the Unix time by which the record was written, or 0 if there is none.
int64_t RecordTimeMs(const std::string& state_dir);

// Creates the file's folder if it is missing.
absl::Status WriteStateFile(const std::string& path, std::string_view content);

}  // namespace aurora::startup_policy
