// Turns documents into a call of Apply, for aurora-ctl and for a node that applies its settings file.
// Source: docs/reference/policy-files.md#secrets. Thread: any; it reads the files of secrets.
// Errors: InvalidArgument names the field and the reference, but never a secret.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "aurora/v1/admin.pb.h"
#include "shared/config/config.h"
#include "shared/policyfile/documents.h"

namespace aurora::policyfile {

// Returns a hash in the form that the field `sha256` of a key takes.
std::string HexSha256(std::string_view text);

// Replaces "env:NAME" and "file:PATH" by the secrets, and {env: NAME} by its value. `folder` is put before relative
// paths. With `unread`, a secret that cannot be read is no error. It gets a stand-in that only a dry run with
// `unread_secrets` accepts, and "FIELD (REFERENCE)" is added to the list.
absl::Status ResolveSecrets(const config::Environment& environment, const std::string& folder, Document& document,
                            std::vector<std::string>* unread = nullptr);
// The same for each document. The error is worded like a node's: "documents[6].spec.value: …".
absl::Status ResolveAllSecrets(const config::Environment& environment, const std::string& folder,
                               std::vector<Document>& documents);

v1::ApplyRequest RequestOf(const std::vector<Document>& documents, const std::string& owner, bool keep_disabled);

}  // namespace aurora::policyfile
