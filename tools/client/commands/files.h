// The user's folders, and files that are replaced atomically and durably. Thread: one that may wait.
// Bounds: files of 64 MiB; 90 s for a lock. Errors: Unavailable with the path and the reason.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"

namespace aurora::client {

using FileText = std::optional<std::string>;  // absent: there is no such file

// "" if it is not set.
std::string Variable(const std::string& name);
// The one that the variable names, or else the one below the home folder.
std::string Folder(const std::string& variable, const std::string& below_home);
std::string OwnFolder();

// It must be UTF-8.
absl::StatusOr<FileText> ReadText(const std::string& path);

enum class FileMode : uint8_t { kPrivate, kUnchanged };  // a new file is always private
// A symbolic link stays one.
absl::Status WriteText(const std::string& path, const FileText& text, FileMode mode = FileMode::kPrivate);

// Holds PATH.lock meanwhile. The system releases it if the process dies.
absl::Status WithLock(const std::string& path, const std::function<absl::Status()>& work);

}  // namespace aurora::client
