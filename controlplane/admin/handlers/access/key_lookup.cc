#include "controlplane/admin/handlers/access/key_lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "controlplane/admin/handlers/access/team.h"
#include "controlplane/admin/handlers/handlers_impl.h"
#include "controlplane/policy/kinds/field.h"
#include "shared/crypto/sha256.h"
#include "shared/schema/key_names.h"
#include "shared/schema/kinds.h"

namespace aurora::admin {
namespace {

absl::StatusOr<std::vector<schema::NamedKey>> KeysCalled(const Caller& caller, store::Reader& reader,
                                                         const std::string& text) {
  std::vector<schema::NamedKey> keys;
  AURORA_ASSIGN_OR_RETURN(const std::vector<store::Entry> entries, ReadKeysCalled(reader, text));
  for (const store::Entry& entry : entries) {
    AURORA_ASSIGN_OR_RETURN(const auto key, DecodeStored<v1::AuthKeyResolved>(entry.resolved.value_or("")));
    if (team::MayRead(caller, reader, entry)) {
      keys.push_back({entry.id, key.spec().name(), key.spec().user_path(), key.has_deactivated_at()});
    }
  }
  return keys;
}

absl::StatusOr<std::string> KeyIdOf(const Caller& caller, store::Reader& reader, const std::string& text) {
  if (text.starts_with(schema::kKeyIdPrefix)) {
    std::string id = text.substr(schema::kKeyIdPrefix.size());
    const absl::StatusOr<store::Entry> entry = GetLive(reader, schema::kAuthKey, id);
    if (entry.ok() ? !team::MayRead(caller, reader, *entry) : absl::IsNotFound(entry.status())) {
      return NotFound("auth_key: no key has the id " + kinds::Quote(id));
    }
    AURORA_RETURN_IF_ERROR(entry.status());
    return id;
  }
  AURORA_ASSIGN_OR_RETURN(std::vector<schema::NamedKey> keys, KeysCalled(caller, reader, text));
  schema::DropRevokedNamesakes(text, keys);
  if (keys.size() > 1) {
    return kinds::Bad("auth_key", schema::AmbiguousKeyMessage(text, keys));
  }
  return keys.empty() ? text : keys.front().id;
}

}  // namespace

absl::StatusOr<std::vector<store::Entry>> ReadKeysCalled(store::Reader& reader, const std::string& text) {
  std::vector<store::Entry> keys;
  std::string after;
  for (bool more = true; more;) {
    AURORA_ASSIGN_OR_RETURN(auto page, reader.ListContaining(schema::kAuthKey, text, after, kPageMax));
    for (store::Entry& entry : page) {
      after = entry.id;
      AURORA_ASSIGN_OR_RETURN(const auto key, DecodeStored<v1::AuthKeyResolved>(entry.resolved.value_or("")));
      if (entry.id == text || key.spec().name() == text) {
        keys.push_back(std::move(entry));
      }
    }
    more = page.size() == kPageMax;
  }
  return keys;
}

absl::StatusOr<std::string> HashToFind(const v1::FindAuthKeyRequest& request) {
  if (request.secret().empty() == request.sha256().empty()) {
    return kinds::Bad("secret", "give either secret or sha256");
  }
  if (!request.secret().empty()) {
    const crypto::Digest hash = crypto::Sha256Of(request.secret());
    return std::string(hash.begin(), hash.end());
  }
  const std::string& digits = request.sha256();
  if (digits.size() != 2 * sizeof(crypto::Digest) || !std::ranges::all_of(digits, absl::ascii_isxdigit)) {
    return kinds::Bad("sha256", "is not a hash; allowed are 64 hex digits");
  }
  return absl::HexStringToBytes(digits);
}

absl::StatusOr<KeyWithSecret> ReadKeyWithHash(const Caller& caller, store::Reader& reader, const std::string& hash) {
  AURORA_ASSIGN_OR_RETURN(auto holders, reader.ListContaining(schema::kAuthKey, hash, "", kPageMax));
  std::erase_if(holders, [&](const store::Entry& entry) { return !team::MayRead(caller, reader, entry); });

  // A secret that one key has given up may have been declared for another.
  for (const bool replaced : {false, true}) {
    for (store::Entry& entry : holders) {
      AURORA_ASSIGN_OR_RETURN(const auto key, DecodeStored<v1::AuthKeyResolved>(entry.resolved.value_or("")));
      const auto& secrets = replaced ? key.spec().replaced_secrets() : key.spec().secrets();
      if (const auto found = std::ranges::find(secrets, hash, &v1::KeySecret::sha256); found != secrets.end()) {
        return KeyWithSecret{std::move(entry), *found};
      }
    }
  }
  return NotFound("no API key has or had this secret; deleted keys and tokens of sign-in are not found");
}

void FindKeyId(store::Store& store, const Caller& caller, const std::string& text, Reply<std::string> done) {
  if (text.empty() || schema::IsGeneratedKeyId(text)) {
    done(text);
    return;
  }
  ReplyFromStore<std::string>(store, std::move(done),
                              [caller, text](store::Reader& reader, std::string* out) -> absl::Status {
                                AURORA_ASSIGN_OR_RETURN(*out, KeyIdOf(caller, reader, text));
                                return absl::OkStatus();
                              });
}

}  // namespace aurora::admin
