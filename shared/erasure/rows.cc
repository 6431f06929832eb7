#include "shared/erasure/rows.h"

#include <algorithm>
#include <array>

#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"

namespace aurora::erasure {
namespace {

using schema::UsageRow;

// All other texts are removed, and so is any that is added to the row later.
constexpr std::array kAccountingTexts = {
    &UsageRow::auth_key_id,    &UsageRow::user_path, &UsageRow::endpoint,      &UsageRow::provider,
    &UsageRow::model,          &UsageRow::outcome,   &UsageRow::node_id,       &UsageRow::alias,
    &UsageRow::tags,           &UsageRow::operation, &UsageRow::credential_id, &UsageRow::earlier_attempts,
    &UsageRow::response_model,
};

}  // namespace

UsageRow Erased(const UsageRow& row, std::string& request_id) {
  UsageRow erased = row;
  for (const schema::UsageField& field : schema::kUsageFields) {
    if (field.is_text() && !std::ranges::contains(kAccountingTexts, field.text)) {
      erased.*field.text = {};
    }
  }
  erased.opening_hash = 0;
  erased.system_hash = 0;
  erased.tools_hash = 0;

  request_id = std::string(kErasedMark) + RecordId(row);
  erased.request_id = request_id;
  // An error tells a job whose usage is unknown from one that was free.
  erased.error = row.error.empty() ? "" : kErasedMark;
  return erased;
}

std::string RecordId(int64_t number, std::initializer_list<std::string_view> texts) {
  constexpr int kIdBytes = 16;
  std::string identity = std::to_string(number);
  for (const std::string_view text : texts) {
    identity.append(1, '\0').append(text);
  }
  const crypto::Digest digest = crypto::Sha256Of(identity);
  return crypto::HexLower(std::string(digest.begin(), digest.begin() + kIdBytes));
}

std::string RecordId(const UsageRow& row) {
  return IsErased(row) ? std::string(row.request_id.substr(kErasedMark.size()))
                       : RecordId(row.id, {row.node_id, row.request_id});
}

}  // namespace aurora::erasure
