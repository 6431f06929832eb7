// DirectoryReader: reads the Directory from aurora.db, again only after a key, a team or a block has changed.
// Thread: one at a time; its results may go to any thread. Errors: SQLite's. A value that does not parse is skipped.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "shared/base/string_map.h"
#include "shared/schema/aurora_db.h"

namespace aurora::config {
struct Jwt;
}

namespace aurora::people {

class Directory;
using SharedDirectory = std::shared_ptr<const Directory>;

// The names and ids of the keys to which tokens map.
std::vector<std::string> KeysOfTokens(const config::Jwt& jwt);

class DirectoryReader {
 public:
  explicit DirectoryReader(const std::vector<std::string>& keys_of_tokens)
      : keys_of_tokens_(keys_of_tokens.begin(), keys_of_tokens.end()) {}

  // Requires: `policy` has no writes that may still be rolled back.
  absl::StatusOr<SharedDirectory> Read(sqlite::Database& policy);

 private:
  absl::StatusOr<bool> IsCurrent(sqlite::Database& policy, schema::Position head) const;
  absl::StatusOr<SharedDirectory> Load(sqlite::Database& policy) const;

  StringSet keys_of_tokens_;
  schema::Position read_at_;
  SharedDirectory directory_;
};

}  // namespace aurora::people
