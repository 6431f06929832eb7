// Finds the API key that a call names by id, name or secret (shared/schema/key_names.h). Internal to
// controlplane/admin/handlers. Thread: any; `done` runs once, at once or on the store's thread.
// Errors: InvalidArgument lists the candidates of an ambiguous text; NotFound for "id:ID" without such a key.
// Always: a team's candidates are its own keys.
#pragma once

#include <string>
#include <vector>

#include "controlplane/admin/handlers/handlers.h"

namespace aurora::admin {

// Returns the keys that have `text` as their name or id, sorted by id. It checks no permission.
absl::StatusOr<std::vector<store::Entry>> ReadKeysCalled(store::Reader& reader, const std::string& text);

// Returns the 32 bytes of the hash that the request means. No error repeats the request's text.
absl::StatusOr<std::string> HashToFind(const v1::FindAuthKeyRequest& request);
struct KeyWithSecret {
  store::Entry key;
  v1::KeySecret secret;
};
// NotFound: no key that the caller may read has a secret with this hash, or has had it before a rotation.
absl::StatusOr<KeyWithSecret> ReadKeyWithHash(const Caller& caller, store::Reader& reader, const std::string& hash);

// `done` gets the key's id, or `text` itself if no key fits.
void FindKeyId(store::Store& store, const Caller& caller, const std::string& text, Reply<std::string> done);

}  // namespace aurora::admin
