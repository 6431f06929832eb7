#include "controlplane/admin/handlers/policy/declared_secret.h"

#include <algorithm>
#include <string>

#include "controlplane/admin/handlers/access/new_secret.h"
#include "controlplane/policy/kinds/field.h"
#include "controlplane/policy/store/values.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

std::string DeclaredHash(const v1::AuthKey& document) {
  return crypto::HexDecode(document.sha256()).value_or("");
}

}  // namespace

absl::Status SecretsInUse::Load(store::Reader& reader) {
  if (loaded_) {
    return absl::OkStatus();
  }
  v1::AuthKeyResolved key;
  const auto add = [&](std::string_view /*id*/, std::string_view value) {
    key.ParseFromArray(value.data(), static_cast<int>(value.size()));
    for (const v1::KeySecret& secret : key.spec().secrets()) {
      Add(secret.sha256());
    }
    return true;
  };
  AURORA_RETURN_IF_ERROR(store::VisitAllValues(reader, schema::kAuthKey, add));
  loaded_ = true;
  return absl::OkStatus();
}

absl::Status SecretsInUse::CheckUnused(store::Reader& reader, const std::string& hash) {
  AURORA_RETURN_IF_ERROR(Load(reader));
  if (!hashes_.contains(hash)) {
    return absl::OkStatus();
  }

  // An earlier document may have replaced the secret since.
  AURORA_ASSIGN_OR_RETURN(const auto holders, reader.ListContaining(schema::kAuthKey, hash, "", kPageMax));
  const auto still_has_it = [&hash](const store::Entry& entry) {
    v1::AuthKeyResolved key;
    return !key.ParseFromString(entry.resolved.value_or("")) ||
           std::ranges::contains(key.spec().secrets(), hash, &v1::KeySecret::sha256);
  };
  if (std::ranges::none_of(holders, still_has_it)) {
    return absl::OkStatus();
  }
  return kinds::Bad("value", "is the secret of another key, which may be disabled; use a new one, or delete that key");
}

absl::Status CheckDeclaredSecret(const v1::AuthKey& document) {
  if (!document.value().empty()) {
    return kinds::Bad("value",
                      "cannot be chosen; `aurora-ctl keys rotate` generates one and shows it once, and "
                      "`aurora-ctl apply` reads one from file:PATH or env:NAME");
  }
  if (document.has_sha256() && DeclaredHash(document).size() != sizeof(crypto::Digest)) {
    return kinds::Bad("sha256", "is not a hash; allowed are 64 hex digits");
  }
  if (document.has_overlap_seconds() && !document.has_sha256()) {
    return kinds::Bad("overlap_seconds", "needs value or sha256");
  }
  return kinds::CheckRange("overlap_seconds", document.overlap_seconds(), 0, kOverlapMaxSeconds);
}

bool DeclaresRetiredSecret(const store::EditContext& ctx, const v1::AuthKey& document, const v1::AuthKeySpec& spec) {
  const std::string hash = DeclaredHash(document);
  const auto expires = [&](const v1::KeySecret& secret) { return secret.sha256() == hash && secret.has_not_after(); };
  return document.has_overlap_seconds() &&
         (ctx.current.row.facts.revoked.contains(hash) || std::ranges::any_of(spec.secrets(), expires));
}

absl::Status CheckSecretOfNewKey(const store::EditContext& ctx, const v1::AuthKey& document, SecretsInUse& in_use) {
  return ctx.current.row.empty() && document.has_sha256() ? in_use.CheckUnused(ctx.reader, DeclaredHash(document))
                                                          : absl::OkStatus();
}

absl::Status TakeDeclaredSecret(const store::EditContext& ctx, const v1::AuthKey& document, int64_t now_ms,
                                SecretsInUse& in_use, v1::AuthKeySpec* spec, replication::Facts* facts) {
  v1::KeySecret secret;
  secret.set_sha256(DeclaredHash(document));
  if (!document.has_sha256() || DeclaresRetiredSecret(ctx, document, *spec) ||
      std::ranges::count(spec->secrets(), secret.sha256(), &v1::KeySecret::sha256) > 0) {
    return absl::OkStatus();
  }
  if (document.has_overlap_seconds()) {
    AURORA_RETURN_IF_ERROR(in_use.CheckUnused(ctx.reader, secret.sha256()));
    secret.set_redacted("declared");
    ReplaceSecret(secret, document.overlap_seconds() * 1000, now_ms, spec, facts);
  } else if (spec->secrets().empty()) {
    if (!ctx.current.row.empty()) {
      AURORA_RETURN_IF_ERROR(in_use.CheckUnused(ctx.reader, secret.sha256()));
    }
    secret.set_redacted("as before");
    *spec->add_secrets() = secret;
  }
  in_use.Add(secret.sha256());
  return absl::OkStatus();
}

}  // namespace aurora::admin
