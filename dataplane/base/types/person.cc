#include "dataplane/base/types/person.h"

#include <algorithm>

namespace aurora::model {

std::string PersonPath(std::string_view key_path, std::string_view segment) {
  constexpr size_t kPathMax = 128;  // nodes of every release must give a person the same path
  std::string path = std::string(key_path == "/" ? "" : key_path) + "/";
  if (segment.empty() || path.size() + std::min(segment.size(), signin::kHashMarkSize) > kPathMax) {
    return "";
  }
  path += signin::ShortenSegment(std::string(segment), kPathMax - path.size());
  return path;
}

}  // namespace aurora::model
