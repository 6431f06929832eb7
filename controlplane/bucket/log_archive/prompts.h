// The logged prompts and responses in the bucket, which are there only if the operator has asked for it.
// Source: docs/internals/request-log.md#in-the-bucket. Thread: that of the vault. Bounds: an object has about 4 MiB.
// Errors: those of Vault and of SQLite.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "aurora/v1/admin.pb.h"
#include "aurora/v1/log_archive.pb.h"
#include "controlplane/bucket/archive/vault.h"
#include "controlplane/bucket/log_archive/layout.h"
#include "shared/erasure/selection.h"
#include "shared/sqlite/database.h"

namespace aurora::log_archive {

// A row of the table request_text.
struct PromptPosition {
  int64_t id = 0;
  int64_t started_at_us = 0;
};

struct UnsentPrompts {
  v1::LoggedPrompts prompts;
  PromptPosition last;
};

// Returns the prompts for one object that follow `sent`, without those of requests before `since_us`.
absl::StatusOr<UnsentPrompts> ReadPrompts(sqlite::Database& log, PromptPosition sent, int64_t since_us);
absl::Status AddPrompts(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                        const v1::LoggedPrompts& prompts);

// Adds the prompt and the response of the row `out.served()`, if the bucket has them.
absl::Status FindPrompt(bucket::Vault& vault, const Layout& layout, v1::ExplainResponse& out);
absl::Status DeletePromptsBefore(bucket::Vault& vault, const Layout& layout, int64_t day);
// Replaces the objects that have erased prompts. `node_id`: "" = of all nodes. The objects in `clean` are skipped, and
// afterwards it has the names of all that were looked at.
absl::Status ErasePrompts(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                          const erasure::Selection& selection, std::set<std::string>& clean);

}  // namespace aurora::log_archive
