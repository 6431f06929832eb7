#include "controlplane/admin/handlers/policy/placeholder_key.h"

#include <algorithm>
#include <memory>

#include "controlplane/policy/kinds/placeholder_key.h"
#include "shared/base/status.h"
#include "shared/crypto/random.h"
#include "shared/fields/guardrail_types.h"
#include "shared/fields/stored_form.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

// The same key makes the fingerprints of secrets, whatever the action is.
bool MakesPlaceholders(const v1::GuardrailSpec& guardrail) {
  if (guardrail.has_sensitive_data()) {
    return true;
  }
  return guardrail.has_pii_redact() ? guardrail.pii_redact().restore()
                                    : fields::EffectiveAction(guardrail) == v1::GUARDRAIL_ACTION_REDACT;
}

// It writes nothing if there is a key.
store::WriteRequest PlaceholderKeyWrite() {
  const auto edit = [](const store::EditContext& context) -> absl::StatusOr<std::optional<replication::Write>> {
    AURORA_ASSIGN_OR_RETURN(const auto keys, context.reader.List(schema::kPlaceholderKey, "", 1));
    if (!keys.empty()) {
      return std::nullopt;
    }
    v1::PlaceholderKeySpec key;
    key.set_secret(crypto::RandomBytes(kinds::kPlaceholderKeyBytes));
    key.set_created_unix_ms(static_cast<int64_t>(context.hlc.unix_ms));
    replication::Write write;
    write.spec = key.SerializeAsString();
    return write;
  };
  return {std::string(schema::kPlaceholderKey), crypto::UuidV4(), edit};
}

absl::StatusOr<bool> LacksPlaceholderKey(store::Reader& reader) {
  AURORA_ASSIGN_OR_RETURN(const auto keys, reader.List(schema::kPlaceholderKey, "", 1));
  if (!keys.empty()) {
    return false;
  }
  AURORA_ASSIGN_OR_RETURN(const auto rows, reader.List(schema::kGuardrail, "", store::kListMax));
  return std::ranges::any_of(rows, [](const store::Entry& row) {
    v1::GuardrailSpec spec;
    return spec.ParseFromString(fields::FromStoredForm(row.kind, row.resolved.value_or(""))) && MakesPlaceholders(spec);
  });
}

}  // namespace

void AddPlaceholderKey(const v1::GuardrailSpec& guardrail, store::WriteRequest& request) {
  if (MakesPlaceholders(guardrail)) {
    request.then = [](const std::string& /*id*/) { return PlaceholderKeyWrite(); };
  }
}

void BackfillPlaceholderKey(const Deps& deps) {
  const auto lacks = std::make_shared<bool>(false);
  deps.store->Read(
      [lacks](store::Reader& reader) -> absl::Status {
        AURORA_ASSIGN_OR_RETURN(*lacks, LacksPlaceholderKey(reader));
        return absl::OkStatus();
      },
      [lacks, store = deps.store](const absl::Status& /*status*/) {
        if (*lacks) {
          store->Submit(PlaceholderKeyWrite(), [](const absl::StatusOr<store::WriteResult>& /*result*/) {});
        }
      });
}

}  // namespace aurora::admin
