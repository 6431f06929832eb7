#include "controlplane/bucket/archive/vault.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"

namespace aurora::bucket {
namespace {

crypto::Secret DeriveBucketKey(const crypto::Secret& encryption_key) {
  if (encryption_key.empty()) {
    return {};
  }
  const crypto::Digest digest = crypto::HmacSha256(encryption_key.Reveal(), "aurora bucket key 1");
  std::string key(digest.begin(), digest.end());
  return crypto::Secret::Take(key);
}

absl::Status LacksConditions(std::string_view finding) {
  return FailedPrecondition(absl::StrCat("the store ", Absl(finding),
                                         ", so nodes could overwrite each other's data: use one with conditional "
                                         "writes, see docs/internals/bucket.md#the-store"));
}

}  // namespace

Vault::Vault(s3::ObjectStore& store, const crypto::SealKeys& keys)
    : store_(store), keys_(DeriveBucketKey(keys.current), DeriveBucketKey(keys.previous)) {}

absl::StatusOr<std::string> Vault::Read(const std::string& name, google::protobuf::MessageLite& message) {
  AURORA_ASSIGN_OR_RETURN(s3::Object object, store_.Get(name));
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret plaintext, Decrypt(name, object.bytes));
  if (!message.ParseFromArray(plaintext.Reveal().data(), static_cast<int>(plaintext.size()))) {
    return DataLoss("the object " + name + " is malformed");
  }
  return std::move(object.etag);
}

absl::StatusOr<std::string> Vault::Write(const std::string& name, const google::protobuf::MessageLite& message,
                                         const s3::Condition& condition) {
  std::string plaintext = message.SerializeAsString();
  const absl::StatusOr<std::string> encrypted = Encrypt(name, plaintext);
  crypto::Wipe(plaintext);
  AURORA_RETURN_IF_ERROR(encrypted.status());
  return Put(name, *encrypted, condition);
}

absl::StatusOr<std::string> Vault::Put(const std::string& name, std::string_view bytes, s3::Condition condition) {
  if (unquotes_etags_ && condition.has_value()) {
    std::erase(*condition, '"');
  }
  return store_.Put(name, bytes, condition);
}

absl::StatusOr<crypto::Secret> Vault::Decrypt(const std::string& name, std::string_view bytes) const {
  absl::StatusOr<crypto::Secret> plaintext = crypto::Open(keys_, bytes, name);
  if (absl::IsFailedPrecondition(plaintext.status())) {
    return FailedPrecondition("the object " + name +
                              " is encrypted with another key: set AURORA_ENCRYPTION_KEY to the cluster's current "
                              "one, or give each cluster a prefix of its own");
  }
  if (!plaintext.ok()) {
    return DataLoss("the object " + name + " is damaged");
  }
  return plaintext;
}

absl::StatusOr<std::string> Vault::Encrypt(const std::string& name, std::string_view plaintext) const {
  return crypto::Seal(keys_.current.Reveal(), plaintext, name);
}

absl::Status Vault::CheckConditionalWrites() {
  if (has_conditional_writes_) {
    return absl::OkStatus();
  }

  const std::string name = "probes/" + RandomName();
  absl::Status status = Probe(name);
  if (absl::IsUnimplemented(status)) {
    store_.Delete(name).IgnoreError();
    return LacksConditions("rejects If-Match or If-None-Match on a PUT");
  }
  if (status.ok() || absl::IsFailedPrecondition(status)) {
    store_.Delete(name).IgnoreError();  // The object is tiny, and nothing reads it.
  }
  has_conditional_writes_ = status.ok();
  return status;
}

absl::Status Vault::Probe(const std::string& name) {
  const auto write = [&](const s3::Condition& condition) -> absl::StatusOr<std::string> {
    AURORA_ASSIGN_OR_RETURN(const std::string bytes, Encrypt(name, ""));
    return Put(name, bytes, condition);
  };
  const auto expect_rejection = [&](const s3::Condition& condition, std::string_view finding) {
    const absl::Status status = write(condition).status();
    if (status.ok()) {
      return LacksConditions(finding);
    }
    return absl::IsAborted(status) ? absl::OkStatus() : status;
  };

  AURORA_ASSIGN_OR_RETURN(const std::string first_etag, write(std::nullopt));
  AURORA_RETURN_IF_ERROR(expect_rejection("", "ignores If-None-Match on a PUT"));

  for (const bool unquotes : {false, true}) {
    unquotes_etags_ = unquotes;
    const absl::Status replaced = write(first_etag).status();
    if (!absl::IsAborted(replaced)) {
      AURORA_RETURN_IF_ERROR(replaced);
      break;
    }

    // If the response is lost, the client repeats the write, which then fails on its own effect.
    AURORA_ASSIGN_OR_RETURN(const s3::Object present, store_.Get(name));
    if (present.etag != first_etag) {
      break;
    }
    if (unquotes) {
      return LacksConditions("rejects a PUT whose If-Match is right");
    }
  }
  return expect_rejection(first_etag, "ignores If-Match on a PUT");
}

std::string ShortCode(std::string_view text) {
  const crypto::Digest digest = crypto::Sha256Of(text);
  return crypto::HexLower(std::string(digest.begin(), digest.begin() + 5));
}

std::string RandomName() {
  return crypto::HexLower(crypto::RandomBytes(8));
}

}  // namespace aurora::bucket
