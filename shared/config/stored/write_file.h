// Writes small files so that they survive a power failure. Thread: any; the calls block.
// Errors: Unavailable with the path and the reason. Always: a reader sees the whole old or the whole new content.
#pragma once

#include <string>
#include <string_view>

#include <sys/types.h>

#include "absl/status/status.h"

namespace aurora::config {

absl::Status ReplaceFile(const std::string& path, std::string_view content, mode_t mode = 0600);
// A file that does not exist is no error.
absl::Status DeleteFile(const std::string& path);
// Makes the creation or deletion of `path` durable.
absl::Status SyncParent(const std::string& path);
bool Exists(const std::string& path);

}  // namespace aurora::config
