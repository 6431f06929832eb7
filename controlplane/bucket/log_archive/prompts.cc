#include "controlplane/bucket/log_archive/prompts.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/usage/summary.h"
#include "controlplane/bucket/log_archive/piece.h"
#include "shared/base/status.h"

namespace aurora::log_archive {
namespace {

constexpr size_t kPromptsBytes = size_t{4} << 20;

struct PromptStarts {
  int64_t first = 0;
  int64_t last = 0;
};

// The name ends with the node, the earliest start, the latest start and a random part.
std::optional<PromptStarts> StartsOfPrompts(std::string_view name) {
  const std::vector<std::string> fields = absl::StrSplit(Absl(name.substr(name.rfind('/') + 1)), '-');
  PromptStarts starts;
  const bool is_valid =
      fields.size() == 4 && absl::SimpleAtoi(fields[1], &starts.first) && absl::SimpleAtoi(fields[2], &starts.last);
  return is_valid ? std::optional(starts) : std::nullopt;
}

bool CoversStart(std::string_view name, int64_t started_at_us) {
  const std::optional<PromptStarts> starts = StartsOfPrompts(name);
  return starts.has_value() && starts->first <= started_at_us && started_at_us <= starts->last;
}

absl::StatusOr<v1::LoggedPrompts> FetchPrompts(bucket::Vault& vault, const std::string& name) {
  AURORA_ASSIGN_OR_RETURN(const s3::Object object, vault.store().Get(name));
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret compressed, vault.Decrypt(name, object.bytes));
  v1::LoggedPrompts prompts;
  AURORA_RETURN_IF_ERROR(Decompress(compressed.Reveal(), prompts));
  return prompts;
}

absl::Status StorePrompts(bucket::Vault& vault, const std::string& name, const v1::LoggedPrompts& prompts) {
  AURORA_ASSIGN_OR_RETURN(const std::string bytes, vault.Encrypt(name, Compress(prompts)));
  return vault.store().Put(name, bytes, std::nullopt).status();
}

// Returns the name under which the other prompts are afterwards.
absl::StatusOr<std::string> EraseInPromptsObject(bucket::Vault& vault, const std::string& name,
                                                 const erasure::Selection& selection) {
  absl::StatusOr<v1::LoggedPrompts> stored = FetchPrompts(vault, name);
  if (IsUnreadable(stored.status())) {
    return name;
  }
  AURORA_RETURN_IF_ERROR(stored.status());

  v1::LoggedPrompts others;
  for (v1::LoggedPrompts::Prompt& one : *stored->mutable_prompts()) {
    if (!selection.ErasesText({one.request_id(), one.started_at_us(), one.auth_key_id(), one.user_path()})) {
      *others.add_prompts() = std::move(one);
    }
  }
  if (others.prompts_size() == stored->prompts_size()) {
    return name;
  }

  // A new name keeps two nodes that know different erasures from overwriting each other's result.
  std::string replacement = name.substr(0, name.rfind('-') + 1) + bucket::RandomName();
  AURORA_RETURN_IF_ERROR(others.prompts().empty() ? absl::OkStatus() : StorePrompts(vault, replacement, others));
  AURORA_RETURN_IF_ERROR(vault.store().Delete(name));
  return replacement;
}

}  // namespace

absl::StatusOr<UnsentPrompts> ReadPrompts(sqlite::Database& log, PromptPosition sent, int64_t since_us) {
  // Rows are deleted from the oldest on. So if the last one sent is gone, none that remains was sent.
  // A text without a path is erased, or is from 0.6.0. No erasure could find the latter in the bucket.
  AURORA_ASSIGN_OR_RETURN(
      sqlite::Statement select,
      log.Prepare("SELECT id, at_us, request_id, auth_key_id, request, answer, user_path FROM request_text WHERE id > "
                  "coalesce((SELECT id FROM request_text WHERE id = ?1 AND at_us = ?2), 0) AND at_us >= ?3 AND "
                  "user_path IS NOT NULL ORDER BY id"));
  select.Bind(1, sent.id).Bind(2, sent.started_at_us).Bind(3, since_us);

  UnsentPrompts unsent;
  for (size_t bytes = 0; bytes < kPromptsBytes;) {
    AURORA_ASSIGN_OR_RETURN(const bool has_row, select.Step());
    if (!has_row || (bytes > 0 && select.Int64(1) / traffic::kDayUs != unsent.last.started_at_us / traffic::kDayUs)) {
      break;
    }
    unsent.last = {select.Int64(0), select.Int64(1)};
    v1::LoggedPrompts::Prompt& prompt = *unsent.prompts.add_prompts();
    prompt.set_started_at_us(select.Int64(1));
    prompt.set_request_id(std::string(select.Text(2)));
    prompt.set_auth_key_id(std::string(select.Text(3)));
    prompt.set_request(std::string(select.Text(4)));
    prompt.set_response(std::string(select.Text(5)));
    prompt.set_user_path(std::string(select.Text(6)));
    bytes += prompt.ByteSizeLong();
  }
  return unsent;
}

absl::Status AddPrompts(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                        const v1::LoggedPrompts& prompts) {
  int64_t first = INT64_MAX;
  int64_t last = 0;
  for (const v1::LoggedPrompts::Prompt& prompt : prompts.prompts()) {
    first = std::min(first, prompt.started_at_us());
    last = std::max(last, prompt.started_at_us());
  }

  const std::string name =
      absl::StrCat(layout.PromptsPrefix(first / traffic::kDayUs, node_id), first, "-", last, "-", bucket::RandomName());
  return StorePrompts(vault, name, prompts);
}

absl::Status FindPrompt(bucket::Vault& vault, const Layout& layout, v1::ExplainResponse& out) {
  const v1::UsageEntry& row = out.served();
  const int64_t started_at_us = traffic::MicrosOf(row.started_at());
  const std::string prefix = layout.PromptsPrefix(started_at_us / traffic::kDayUs, row.node_id());
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(prefix));

  for (const s3::Listed& object : listed) {
    if (!CoversStart(object.name, started_at_us)) {
      continue;
    }
    const absl::StatusOr<v1::LoggedPrompts> fetched = FetchPrompts(vault, object.name);
    if (IsUnreadable(fetched.status())) {
      continue;
    }
    AURORA_RETURN_IF_ERROR(fetched.status());

    for (const v1::LoggedPrompts::Prompt& prompt : fetched->prompts()) {
      if (prompt.started_at_us() == started_at_us && prompt.request_id() == row.request_id() &&
          prompt.auth_key_id() == row.auth_key_id()) {
        out.set_request_text(prompt.request());
        out.set_answer_text(prompt.response());
        return absl::OkStatus();
      }
    }
  }
  return absl::OkStatus();
}

absl::Status DeletePromptsBefore(bucket::Vault& vault, const Layout& layout, int64_t day) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(layout.PromptsFolder()));
  for (const s3::Listed& object : listed) {
    if (layout.DayOfPrompts(object.name).value_or(day) < day) {
      AURORA_RETURN_IF_ERROR(vault.store().Delete(object.name));
    }
  }
  return absl::OkStatus();
}

absl::Status ErasePrompts(bucket::Vault& vault, const Layout& layout, std::string_view node_id,
                          const erasure::Selection& selection, std::set<std::string>& clean) {
  AURORA_ASSIGN_OR_RETURN(const std::vector<s3::Listed> listed, vault.store().List(layout.PromptsFolder()));
  std::set<std::string> still_stored;
  for (const s3::Listed& object : listed) {
    const std::optional<PromptStarts> starts = StartsOfPrompts(object.name);
    if (!starts.has_value() || !selection.MayEraseTexts(starts->first, starts->last)) {
      continue;
    }
    if (!node_id.empty() && !object.name.starts_with(layout.PromptsPrefix(starts->first / traffic::kDayUs, node_id))) {
      continue;
    }

    std::string name = object.name;
    if (!clean.contains(name)) {
      AURORA_ASSIGN_OR_RETURN(name, EraseInPromptsObject(vault, name, selection));
      clean.insert(name);
    }
    still_stored.insert(name);
  }
  clean = std::move(still_stored);
  return absl::OkStatus();
}

}  // namespace aurora::log_archive
