#include "shared/policyfile/request.h"

#include <algorithm>

#include "shared/base/mask_secrets.h"
#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/value.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/fields/fields.h"
#include "shared/policyfile/variables.h"
#include "shared/schema/kinds.h"
#include "shared/schema/unread_secret.h"

namespace aurora::policyfile {
namespace {

using Json = nlohmann::ordered_json;

constexpr size_t kSecretBytesMax = 64 << 10;

// The text that "env:NAME" or "file:PATH" stands for. Several names are joined by ':', as Amazon's two keys are.
absl::StatusOr<std::string> SecretOf(const config::Environment& environment, const std::string& folder,
                                     const std::string& reference) {
  if (reference.starts_with("file:")) {
    const std::string path = reference.substr(5);
    return config::ReadSecret(path.starts_with('/') ? path : folder + path, kSecretBytesMax);
  }
  std::string secret;
  std::string_view names = std::string_view(reference).substr(4);
  while (true) {
    const std::string name(names.substr(0, names.find(':')));
    const auto found = environment.find(name);
    if (found == environment.end() || found->second.empty()) {
      return InvalidArgument("the environment variable " + config::Quoted(name) + " is not set");
    }
    secret += (secret.empty() ? "" : ":") + std::string(config::Trim(found->second));
    if (name.size() == names.size()) {
      return secret;
    }
    names.remove_prefix(name.size() + 1);
  }
}

// The node gets only the hash of a key's secret. It rejects a `value` that is not a reference.
absl::Status ResolveKeyValue(const config::Environment& environment, const std::string& folder, Json& spec,
                             std::vector<std::string>* unread) {
  constexpr size_t kCharactersMin = 20;
  constexpr int kOverlapSeconds = 300;  // A kubelet takes up to about two minutes to update a mounted Secret.
  const auto value = spec.find("value");
  const std::string text = value != spec.end() && value->is_string() ? value->get<std::string>() : "";
  if (!text.starts_with("env:") && !text.starts_with("file:")) {
    return absl::OkStatus();
  }
  if (spec.contains("sha256")) {
    return InvalidArgument("is set together with sha256, want one of them");
  }
  const absl::StatusOr<std::string> read = SecretOf(environment, folder, text);
  if (!read.ok() && unread != nullptr) {  // Without a secret, a document leaves that of its key as it is.
    unread->push_back("value (" + MaskSecrets(text) + ")");
    spec.erase("value");
    spec.erase("overlap_seconds");
    return absl::OkStatus();
  }
  AURORA_ASSIGN_OR_RETURN(const std::string secret, read);
  if (secret.size() < kCharactersMin || std::ranges::any_of(secret, [](char c) { return c <= ' ' || c > '~'; })) {
    return InvalidArgument("want at least 20 printable ASCII characters without spaces, as of `openssl rand -hex 32`");
  }
  spec.erase("value");
  spec["sha256"] = HexSha256(secret);
  if (spec["overlap_seconds"].is_null()) {
    spec["overlap_seconds"] = kOverlapSeconds;
  }
  return absl::OkStatus();
}

absl::Status ResolveSecretTexts(const config::Environment& environment, const std::string& folder,
                                const fields::MessageRule& rule, const std::string& path,
                                nlohmann::ordered_json& object, std::vector<std::string>* unread) {
  for (size_t i = 0; object.is_array() && i < object.size(); ++i) {
    AURORA_RETURN_IF_ERROR(
        ResolveSecretTexts(environment, folder, rule, path + "[" + std::to_string(i) + "]", object[i], unread));
  }
  for (const fields::FieldRule& field : rule.fields) {
    const auto value = object.find(field.member());
    if (!field.has_secret || value == object.end() ||
        (!field.oneof.empty() && object.value("type", nlohmann::ordered_json()) != std::string(field.name))) {
      continue;
    }
    const std::string at = path + "." + field.member();
    const std::string text = value->is_string() ? value->get<std::string>() : "";
    if (field.message != nullptr) {
      AURORA_RETURN_IF_ERROR(ResolveSecretTexts(environment, folder, *field.message, at, *value, unread));
    } else if (text.starts_with("env:") || text.starts_with("file:")) {
      const absl::StatusOr<std::string> secret = SecretOf(environment, folder, text);
      if (!secret.ok() && unread != nullptr) {
        unread->push_back(at.substr(at.find('.') + 1) + " (" + MaskSecrets(text) + ")");
      } else {
        AURORA_RETURN_IF_ERROR(WithContext(at, secret.status()));
      }
      *value = secret.value_or(schema::kUnreadSecret);
    }
  }
  return absl::OkStatus();
}

}  // namespace

std::string HexSha256(std::string_view text) {
  const crypto::Digest digest = crypto::Sha256Of(text);
  return crypto::HexLower({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

absl::Status ResolveSecrets(const config::Environment& environment, const std::string& folder, Document& document,
                            std::vector<std::string>* unread) {
  AURORA_RETURN_IF_ERROR(ResolveVariables(environment, document));
  if (document.kind == schema::kAuthKey) {
    return WithContext("spec.value", ResolveKeyValue(environment, folder, document.spec, unread));
  }
  if (!schema::HasSharedCalls(schema::InfoOfKind(document.kind)) && document.kind != schema::kProvider) {
    return absl::OkStatus();
  }
  AURORA_RETURN_IF_ERROR(
      ResolveSecretTexts(environment, folder, *fields::FindKind(document.kind), "spec", document.spec, unread));
  const auto credentials = document.spec.find("credentials");
  if (document.kind != schema::kProvider || credentials == document.spec.end()) {
    return absl::OkStatus();
  }
  if (credentials->is_null()) {  // "credentials:" with nothing behind it says nothing of them
    document.spec.erase(credentials);
  }
  return absl::OkStatus();
}

absl::Status ResolveAllSecrets(const config::Environment& environment, const std::string& folder,
                               std::vector<Document>& documents) {
  for (size_t i = 0; i < documents.size(); ++i) {
    if (const absl::Status status = ResolveSecrets(environment, folder, documents[i]); !status.ok()) {
      return InvalidArgument("documents[" + std::to_string(i) + "]." + std::string(status.message()));
    }
  }
  return absl::OkStatus();
}

v1::ApplyRequest RequestOf(const std::vector<Document>& documents, const std::string& owner, bool keep_disabled) {
  v1::ApplyRequest request;
  for (const Document& document : documents) {
    v1::ApplyDocument* const out = request.add_documents();
    out->set_kind(document.kind);
    out->set_name(document.name);
    out->set_spec(document.spec.dump(-1, ' ', false, Json::error_handler_t::replace));
  }
  request.set_owner(owner);
  request.set_enable_own_keys(keep_disabled);
  return request;
}

}  // namespace aurora::policyfile
