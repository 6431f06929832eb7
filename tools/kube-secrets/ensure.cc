#include "tools/kube-secrets/ensure.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "shared/base/status.h"
#include "shared/config/toml_file.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/random.h"
#include "shared/crypto/sha256.h"
#include "tools/kube-secrets/certificate.h"
#include "tools/kube-secrets/secrets_api.h"

namespace aurora::kube {
namespace {

using Json = nlohmann::json;

constexpr char kEncryptionKey[] = "encryption-key";
constexpr char kPreviousKey[] = "encryption-key-previous";
constexpr char kReplacedKey[] = "encryption-key-replaced";  // It is in the backup, and undoes the latest rotation.
constexpr const char* kKeyNames[] = {"master-key", kEncryptionKey, "gossip-keys"};
constexpr size_t kKeyBytes = 32;
constexpr size_t kKeyFileBytesMax = 65536;

Json Member(const Json& object, const std::string& name) {
  return object.contains(name) ? object[name] : Json();
}

// Writes `fields` and the marks that keep Helm, Argo CD, Flux and kubectl from pruning, unless nothing would change.
absl::Status Store(const SecretsApi& api, const std::string& name, const Json& seen, Json fields, std::ostream& log) {
  Json& annotations = fields["metadata"]["annotations"];
  annotations["helm.sh/resource-policy"] = "keep";
  annotations["argocd.argoproj.io/sync-options"] = "Prune=false,Delete=false";
  annotations["argocd.argoproj.io/compare-options"] = "IgnoreExtraneous";
  annotations["kustomize.toolkit.fluxcd.io/prune"] = "disabled";
  if (Member(seen, "metadata").contains("labels")) {
    annotations["kubectl.kubernetes.io/last-applied-configuration"] = nullptr;
    fields["metadata"]["labels"]["applyset.kubernetes.io/part-of"] = nullptr;
  }
  Json merged = seen;
  merged.merge_patch(fields);
  if (merged == seen) {
    log << name << ": unchanged\n";
    return absl::OkStatus();
  }
  AURORA_RETURN_IF_ERROR(api.Write(name, seen, std::move(fields)));
  log << name << (seen.is_null() ? ": created\n" : ": updated\n");
  return absl::OkStatus();
}

std::string TextOf(const Json& entry) {
  std::string text = entry.is_string() ? crypto::Base64Decode(entry.get<std::string>()).value_or("") : "";
  absl::StripAsciiWhitespace(&text);
  return text;
}

absl::StatusOr<Json> ReadEntries(const std::vector<std::string>& paths) {
  Json entries = Json::object();
  for (const std::string& path : paths) {
    AURORA_ASSIGN_OR_RETURN(const std::string text, config::ReadFile(path, kKeyFileBytesMax));
    entries[path.substr(path.rfind('/') + 1)] = crypto::Base64Encode(text);
  }
  return entries;
}

// An entry follows the values, so that a key stays in effect when it is removed from them. The encryption key follows
// only a rotation, which has a previous key. Any other one may be a mistake that a rollback must undo.
Json ChooseKeys(const Json& stored, const Json& given, const Json& backup, bool replace) {
  const bool rotates = given.contains(kPreviousKey);
  Json keys = Json::object();
  for (const std::string key : kKeyNames) {
    const bool follows = !stored.contains(key) || (replace && (key != kEncryptionKey || rotates));
    if (Json entry = Member(follows && given.contains(key) ? given : stored, key); !entry.is_null()) {
      keys[key] = std::move(entry);
    }
  }
  // The values of a rotation's first step are back. Without this, pods would get the new key twice.
  if (rotates && !given.contains(kEncryptionKey) && backup.contains(kReplacedKey) &&
      TextOf(given[kPreviousKey]) == TextOf(Member(stored, kEncryptionKey))) {
    keys[kEncryptionKey] = backup[kReplacedKey];
  }
  return keys;
}

// Adds each key of each source, under a name of its own.
Json WithAllKeys(Json keys, const std::vector<Json>& sources) {
  for (const Json& source : sources) {
    for (const std::string key : kKeyNames) {
      if (source.contains(key)) {
        const crypto::Digest hash = crypto::Sha256Of(TextOf(source[key]));
        keys[key + "-" + crypto::HexLower(std::string(hash.begin(), hash.begin() + 4))] = source[key];
      }
    }
  }
  return keys;
}

// With new keys the rollout would replace the last pods that have the old ones.
absl::Status CheckNoPodHasKeys(const SecretsApi& api, const std::string& name) {
  AURORA_ASSIGN_OR_RETURN(const bool running, api.HasReadyPods(name));
  if (running) {
    return FailedPrecondition(
        "it is missing, but running pods use an encryption key. Restore it from your copy, or from their volume before "
        "they restart. To generate new keys and lose the stored credentials, run: kubectl create secret generic " +
        name + "-secrets");
  }
  return absl::OkStatus();
}

std::string NewKey(const std::string& key) {
  const std::string bytes = crypto::RandomBytes(kKeyBytes);
  return key == "master-key" ? crypto::HexLower(bytes) : crypto::Base64Encode(bytes);
}

absl::Status EnsureKeys(const SecretsApi& api, const WantedSecrets& wanted, std::ostream& log) {
  const std::string name = wanted.name + "-secrets";
  AURORA_ASSIGN_OR_RETURN(const Json seen, api.Get(name));
  AURORA_ASSIGN_OR_RETURN(const Json backup, api.Get(name + "-backup"));
  AURORA_ASSIGN_OR_RETURN(const Json given, ReadEntries(wanted.copy));
  if (seen.is_null() && backup.is_null() && std::ranges::count(wanted.generate, std::string(kEncryptionKey)) > 0) {
    AURORA_RETURN_IF_ERROR(CheckNoPodHasKeys(api, wanted.name));
  }
  const Json stored = Member(seen.is_null() ? backup : seen, "data");
  Json fields;
  fields["data"] = ChooseKeys(stored, given, Member(backup, "data"), wanted.replace);
  for (const std::string& key : wanted.generate) {
    if (!fields["data"].contains(key)) {
      fields["data"][key] = crypto::Base64Encode(NewKey(key));
    }
  }
  // Early installations store their keys in a Secret that the chart has rendered. A tool may overwrite or prune it.
  const bool rendered = Member(Member(seen, "metadata"), "labels").contains("helm.sh/chart");
  if (rendered || !backup.is_null() || !given.empty()) {
    Json copies;
    copies["data"] = WithAllKeys(fields["data"], {Member(backup, "data"), stored, given});
    if (stored.contains(kEncryptionKey) && stored[kEncryptionKey] != fields["data"][kEncryptionKey]) {
      copies["data"][kReplacedKey] = stored[kEncryptionKey];
    }
    AURORA_RETURN_IF_ERROR(Store(api, name + "-backup", backup, copies, log));
  }
  return Store(api, name, seen, fields, log);
}

absl::Status EnsureCertificate(const SecretsApi& api, const WantedSecrets& wanted, std::ostream& log) {
  const std::string name = wanted.name + "-tls";
  AURORA_ASSIGN_OR_RETURN(const Json seen, api.Get(name));
  Json fields;
  if (seen.is_null()) {
    AURORA_ASSIGN_OR_RETURN(const PemFiles files, IssueCertificate(wanted.name, wanted.dns_names, wanted.days));
    fields["type"] = "kubernetes.io/tls";
    fields["data"]["ca.crt"] = crypto::Base64Encode(files.ca);
    fields["data"]["tls.crt"] = crypto::Base64Encode(files.certificate);
    fields["data"]["tls.key"] = crypto::Base64Encode(files.key);
  }
  return Store(api, name, seen, fields, log);
}

}  // namespace

absl::Status EnsureSecrets(const WantedSecrets& wanted, const std::map<std::string, std::string>& environment,
                           std::ostream& log) {
  AURORA_ASSIGN_OR_RETURN(const SecretsApi api, SecretsApi::InCluster(environment));
  if (!wanted.generate.empty() || !wanted.copy.empty()) {
    AURORA_RETURN_IF_ERROR(WithContext("Secret " + wanted.name + "-secrets", EnsureKeys(api, wanted, log)));
  }
  if (!wanted.dns_names.empty()) {
    return WithContext("Secret " + wanted.name + "-tls", EnsureCertificate(api, wanted, log));
  }
  return absl::OkStatus();
}

}  // namespace aurora::kube
