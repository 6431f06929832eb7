#include "shared/config/secret_file.h"

#include <utility>

#include <sys/stat.h>

#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/loading.h"

namespace aurora::config {
namespace {

std::string ApiKeySetting(const ProviderConfig& provider) {
  return "providers." + provider.name + ".api_key";
}

// Credentials for other services are reloaded. The cluster's own keys are not, because all nodes must change them in a
// certain order (docs/reference/rotation.md).
SecretFile::IsValid ReloadCheckOf(const Config& config, std::string_view key) {
  for (const ProviderConfig& provider : config.providers) {
    if (key == ApiKeySetting(provider)) {
      return std::bind_front(IsValidApiKey, provider);
    }
  }
  if (key == "telemetry.headers" || key == "telemetry.logs_headers") {
    return AreValidHeaders;
  }
  if (key.ends_with(".client_secret")) {
    return IsClientSecret;
  }
  return nullptr;
}

}  // namespace

SecretFile::SecretFile(std::string path, std::string_view value, IsValid is_valid)
    : path_(std::move(path)), is_valid_(std::move(is_valid)), value_(value) {}

absl::StatusOr<bool> SecretFile::Reload() {
  absl::StatusOr<std::string> text = ReadSecret(path_, kMaxSecretFileBytes);
  AURORA_RETURN_IF_ERROR(WithContext("it cannot be read", text.status()));
  crypto::Secret read = crypto::Secret::Take(*text);
  if (read.empty()) {
    return InvalidArgument("it is empty");
  }
  if (read.Reveal() == value().Reveal()) {
    return false;
  }
  if (is_valid_ == nullptr) {
    return FailedPrecondition("it has changed, but this setting needs a restart");
  }
  // A JSON file that is written in place may be incomplete.
  if (!is_valid_(read.Reveal()) || (read.Reveal().starts_with('{') && !read.Reveal().ends_with('}'))) {
    return InvalidArgument("its content is not valid for this setting");
  }
  const std::lock_guard lock(mutex_);
  value_ = std::move(read);
  ++version_;
  return true;
}

crypto::Secret SecretFile::value() const {
  const std::lock_guard lock(mutex_);
  return value_;
}

void AddSecretFiles(Loading& loading) {
  for (const auto& [key, raw] : loading.raws) {
    // A pipe can be read only once.
    struct stat file{};
    if (!raw.path.empty() && ::stat(raw.path.c_str(), &file) == 0 && S_ISREG(file.st_mode)) {
      loading.config.secret_files[key] =
          std::make_shared<SecretFile>(raw.path, raw.text, ReloadCheckOf(loading.config, key));
    }
  }
}

std::shared_ptr<const SecretFile> FindSecretFile(const Config& config, std::string_view key) {
  const auto found = config.secret_files.find(key);
  return found == config.secret_files.end() ? nullptr : found->second;
}

std::shared_ptr<const SecretFile> FindApiKeyFile(const Config& config, const ProviderConfig& provider) {
  return FindSecretFile(config, ApiKeySetting(provider));
}

}  // namespace aurora::config
