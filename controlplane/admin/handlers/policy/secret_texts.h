// The SecretText fields of an entity: requests have their texts, rows have them encrypted, and
// responses have their redacted forms. Source: docs/internals/adding-a-kind.md#secrets. Thread: any.
// Errors: InvalidArgument "field: …"; FailedPrecondition without an encryption key. No message holds a secret.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <google/protobuf/message.h>

#include "absl/status/status.h"
#include "aurora/v1/policy.pb.h"
#include "shared/crypto/seal.h"

namespace aurora::admin {

// Trims the texts of a request, and removes empty ones.
absl::Status CheckSecretTexts(google::protobuf::Message* entity);

// Encrypts the texts. A redacted form keeps the text of `stored`, which may be null. What has not changed keeps its
// bytes unless they need the previous key. `row`: "KIND/ID". `unread_secrets`: this is a dry run, in which
// schema::kUnreadSecret stands for the stored text or for any new one.
absl::Status SealSecretTexts(const crypto::SealKeys& keys, std::string_view row,
                             const google::protobuf::Message* stored, google::protobuf::Message* entity,
                             bool unread_secrets);

// These two encrypt the secrets of a stored entity for another row. One that cannot be decrypted is left out, so a
// request must give it again.
absl::Status MoveSecretTexts(const crypto::SealKeys& keys, const std::string& from_row, const std::string& to_row,
                             google::protobuf::Message* entity);
absl::Status MoveCredentials(const crypto::SealKeys& keys, const std::string& new_name, v1::ProviderSpec& provider);

struct StoredSecret {
  std::string sealed;
  std::string aad;
};
// Returns the encrypted texts of a stored entity, which it does not change.
std::vector<StoredSecret> SealedTextsOf(std::string_view row, google::protobuf::Message* entity);

// For an entity that is shown and not stored.
void RedactSecretTexts(google::protobuf::Message* entity);

}  // namespace aurora::admin
