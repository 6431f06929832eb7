// Vault: reads and writes the messages of a cluster in its bucket, encrypted and authenticated.
// Source: docs/internals/bucket.md#objects. Thread: one; the calls block.
// Errors: those of s3::ObjectStore; DataLoss for an object that was changed or moved; FailedPrecondition for one that
// is encrypted with another key. Always: it writes with the current key, and an object decrypts only under its name.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/message_lite.h>

#include "shared/crypto/seal.h"
#include "shared/s3/object_store.h"

namespace aurora::bucket {

class Vault {
 public:
  // `keys` are the node's encryption keys, from which those of the bucket are derived.
  Vault(s3::ObjectStore& store, const crypto::SealKeys& keys);

  // Both return the object's ETag.
  absl::StatusOr<std::string> Read(const std::string& name, google::protobuf::MessageLite& message);
  absl::StatusOr<std::string> Write(const std::string& name, const google::protobuf::MessageLite& message,
                                    const s3::Condition& condition = std::nullopt);

  absl::StatusOr<crypto::Secret> Decrypt(const std::string& name, std::string_view bytes) const;
  absl::StatusOr<std::string> Encrypt(const std::string& name, std::string_view plaintext) const;

  // Fails with a message for the operator if the store ignores or rejects the conditions of writes. A store that has
  // passed is not tested again.
  absl::Status CheckConditionalWrites();

  s3::ObjectStore& store() { return store_; }
  std::string key_id() const { return crypto::SealKeyId(keys_.current.Reveal()); }

 private:
  absl::Status Probe(const std::string& name);
  absl::StatusOr<std::string> Put(const std::string& name, std::string_view bytes, s3::Condition condition);

  s3::ObjectStore& store_;
  const crypto::SealKeys keys_;
  bool has_conditional_writes_ = false;
  bool unquotes_etags_ = false;  // Some stores accept If-Match only without quotes.
};

// Returns a few hexadecimal digits that stand for the text.
std::string ShortCode(std::string_view text);
// Returns 16 random hexadecimal digits.
std::string RandomName();

}  // namespace aurora::bucket
