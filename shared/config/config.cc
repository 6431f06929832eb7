#include "shared/config/config.h"

#include <algorithm>
#include <set>

#include <unistd.h>

#include "shared/base/check.h"
#include "shared/base/status.h"
#include "shared/config/encoding/text_file.h"
#include "shared/config/file/settings_file.h"
#include "shared/config/file/unknown_key.h"
#include "shared/config/loading.h"
#include "shared/config/registry.h"
#include "shared/config/retired.h"
#include "shared/config/storage_dirs.h"
#include "shared/config/stored/cluster_dir.h"
#include "shared/config/user_state.h"

namespace aurora::config {
namespace {

constexpr const char* kDefaultToml = "/etc/aurora/aurora.toml";
constexpr const char* kDefaultYaml = "/etc/aurora/aurora.yaml";

using FileMap = std::map<std::string, const FileValue*, std::less<>>;

const RetiredSetting* FindRetired(std::string_view RetiredSetting::* spelling, std::string_view name,
                                  std::string_view twin_ending) {
  if (name.ends_with(twin_ending)) {
    name.remove_suffix(twin_ending.size());
  }
  const auto found = std::ranges::find(kRetiredSettings, name, spelling);
  return found == kRetiredSettings.end() ? nullptr : &*found;
}

std::string RetiredWarningStart(std::string_view key) {
  return std::string(key) + " is no longer a setting and is ignored; ";
}

void WarnOfRetired(Loading& loading, const RetiredSetting& retired, const std::string& source) {
  loading.config.warnings.push_back(RetiredWarningStart(retired.key) + std::string(retired.instead) + " (" + source +
                                    ")");
}

// Splits the file into settings by key and provider tables, and reports unknown keys.
FileMap SortFile(Loading& loading, const std::vector<FileValue>& file,
                 std::vector<FileValue>& providers) {
  FileMap known;
  std::set<std::string> policy_sections;
  for (const FileValue& value : file) {
    const std::string key = value.Key();
    if (value.path[0] == "providers") {
      providers.push_back(value);
      continue;
    }
    const bool found = std::any_of(Settings().begin(), Settings().end(), [&](const Setting& s) {
      return s.key == key || (!s.old_key.empty() && s.old_key == key) ||
             (IsSecret(s.rule.kind) && std::string(s.key) + "_file" == key);
    });
    if (found) {
      known.emplace(key, &value);
    } else if (const RetiredSetting* const retired = FindRetired(&RetiredSetting::key, key, "_file")) {
      WarnOfRetired(loading, *retired, value.raw.source);
    } else if (!IsPolicySection(value) || policy_sections.insert(value.path[0]).second) {
      loading.mistakes.push_back(DescribeUnknownKey(value));
    }
  }
  return known;
}

bool FromFile(Loading& loading, const Setting& setting, const FileMap& file, Raw* out) {
  const auto plain = file.find(setting.key);
  const std::string twin_key = std::string(setting.key) + "_file";
  const auto twin = file.find(twin_key);
  if (plain != file.end() && twin != file.end()) {
    loading.mistakes.push_back(twin_key + ": set together with " + std::string(setting.key) +
                               ", want one of them (" + twin->second->raw.source + ")");
    return false;
  }
  if (plain != file.end()) {
    *out = plain->second->raw;
    return true;
  }
  return twin != file.end() &&
         ReadSecretFile(loading, twin_key, twin->second->raw.text, twin->second->raw.source, out);
}

// The setting under its earlier name.
Setting UnderOldName(Setting setting) {
  setting.key = setting.old_key;
  return setting;
}

// Calls `read` for the setting under each of its names. Only one of them may be set.
template <class Read>
bool UnderEitherName(Loading& loading, const Setting& setting, const Read& read, Raw* out) {
  const bool found = read(setting, out);
  Raw old;
  if (setting.old_key.empty() || !read(UnderOldName(setting), &old)) {
    return found;
  }
  if (found) {
    loading.mistakes.push_back(std::string(setting.old_key) + ": set together with its new name " +
                               std::string(setting.key) + ", want one of them (" + old.source + ")");
  }
  *out = std::move(old);
  return true;
}

void LoadSetting(Loading& loading, const Setting& setting, const FileMap& file, const FileMap& stored = {}) {
  Raw raw;
  raw.text = std::string(setting.fallback);
  raw.source = "default";
  Raw found;
  const auto from_environment = [&](const Setting& named, Raw* out) {
    return FromEnvironment(loading, named.key, named.Variable(), IsSecret(named.rule.kind), out);
  };
  const auto from_file = [&](const Setting& named, Raw* out) { return FromFile(loading, named, file, out); };
  if (UnderEitherName(loading, setting, from_environment, &found) ||
      UnderEitherName(loading, setting, from_file, &found) || FromFile(loading, setting, stored, &found)) {
    raw = std::move(found);
  }
  EffectiveValue effective{std::string(setting.key), "", raw.source};
  const bool unset_address =
      setting.rule.kind == Kind::kHostPort && raw.source == "default" && raw.text.empty();
  if (!unset_address) {
    std::string allowed;
    std::optional<Value> value = Convert(setting.rule, raw, &allowed);
    if (value.has_value()) {
      effective.value = Display(setting.rule, *value);
      setting.store(loading.config, *value);
    } else {
      AURORA_CHECK(raw.source != "default");
      loading.mistakes.push_back(Mistake(setting.key, setting.rule, raw, allowed));
    }
  }
  loading.config.values.push_back(std::move(effective));
  loading.raws.emplace(std::string(setting.key), std::move(raw));
}

// Stored settings that this version does not know are ignored, because a newer node may have delivered them.
absl::Status LoadSettings(Loading& loading, const FileMap& file) {
  std::vector<FileValue> values;
  if (!loading.options.own_settings_only) {
    Loading early{loading.options, {}, {}, {}};
    LoadSetting(early, *std::ranges::find(Settings(), std::string_view("storage.state_dir"), &Setting::key), file);
    AURORA_ASSIGN_OR_RETURN(values, ReadStoredSettings(ClusterDir(early.config.storage.state_dir)));
  }

  FileMap stored;
  for (const FileValue& value : values) {
    stored[value.Key()] = &value;
  }
  for (const Setting& setting : Settings()) {
    LoadSetting(loading, setting, file, stored);
  }
  return absl::OkStatus();
}

void SetDerived(Loading& loading, std::string_view key, const std::string& value) {
  for (EffectiveValue& effective : loading.config.values) {
    if (effective.key == key && effective.source == "default") {
      effective.value = value;
    }
  }
}

// An explicit 0.0.0.0 stays, because a firewall may cover only IPv4.
void ListenOnIpv6IfNeeded(Loading& loading) {
  Config& config = loading.config;
  const bool advertises_ipv6 = config.cluster.advertise_addr.find(':') != std::string::npos &&
                               loading.SourceOf("cluster.bind_addr") == "default";
  if (!loading.options.ipv6_only && !advertises_ipv6) {
    return;
  }
  for (const auto& [key, host] : {std::pair("cluster.bind_addr", &config.cluster.bind_addr),
                                  {"cluster.sync_bind_addr", &config.cluster.sync_bind_addr},
                                  {"cluster.peer_listen", &config.cluster.peer_listen.host},
                                  {"server.listen", &config.server.listen.host},
                                  {"admin.grpc_listen", &config.admin.grpc_listen.host},
                                  {"admin.rest_listen", &config.admin.rest_listen.host},
                                  {"metrics.dataplane_listen", &config.metrics.dataplane_listen.host},
                                  {"metrics.controlplane_listen", &config.metrics.controlplane_listen.host}}) {
    const Raw& raw = loading.raws.at(key);
    if (*host == "0.0.0.0" && (raw.source == "default" || Trim(raw.text).starts_with(':'))) {
      std::string& shown = std::ranges::find(config.values, key, &EffectiveValue::key)->value;
      shown.replace(0, host->size(), shown == *host ? "::" : "[::]");
      *host = "::";
    }
  }
}

void Derive(Loading& loading) {
  ListenOnIpv6IfNeeded(loading);
  loading.config.in_kubernetes = loading.options.environment.contains("KUBERNETES_SERVICE_HOST");
  Config& config = loading.config;
  if (loading.SourceOf("cluster.peer_listen") == "default") {
    config.cluster.peer_listen = {config.cluster.sync_bind_addr, 7950};
    SetDerived(loading, "cluster.peer_listen", config.cluster.peer_listen.ToString());
  }
  if (config.admin.socket.empty()) {
    config.admin.socket = AdminSocket(config.storage.runtime_dir);
    SetDerived(loading, "admin.socket", config.admin.socket);
  }
}

// A misspelt variable would otherwise go unnoticed, because nothing reads it. This only warns: other programs use the
// same prefixes (Kubernetes sets AURORA_SERVICE_HOST).
void WarnAboutVariables(Loading& loading) {
  std::vector<std::string> known = {"AURORA_CONFIG"};
  for (const Setting& setting : Settings()) {
    known.push_back(setting.Variable());
    if (!setting.old_key.empty()) {
      known.push_back(UnderOldName(setting).Variable());
    }
    if (IsSecret(setting.rule.kind)) {
      known.push_back(setting.Variable() + "_FILE");
    }
  }
  for (const auto& [name, value] : loading.options.environment) {
    const RetiredSetting* const retired = FindRetired(&RetiredSetting::variable, name, "_FILE");
    if (retired != nullptr && !value.empty()) {
      WarnOfRetired(loading, *retired, "environment " + name);
      continue;
    }
    const bool ours = name.starts_with("CLUSTER_") ||
                      (name.starts_with("AURORA_") && !name.starts_with("AURORA_CTL_") &&
                       !name.starts_with("AURORA_SERVICE_") && !name.starts_with("AURORA_PORT"));
    if (!ours || value.empty() || std::find(known.begin(), known.end(), name) != known.end()) {
      continue;
    }
    const std::string near = Nearest(name, known);
    if (!near.empty()) {
      loading.config.warnings.push_back(
          "environment " + name + " is not a setting and is ignored, did you mean " + near + "?");
    }
  }
}

absl::Status AsStatus(const std::vector<std::string>& mistakes) {
  std::string lines;
  for (const std::string& mistake : mistakes) {
    lines += (lines.empty() ? "" : "\n") + mistake;
  }
  return InvalidArgument(lines);
}

}  // namespace

std::string Loading::SourceOf(std::string_view key) const {
  const auto at = raws.find(key);
  return at == raws.end() ? "default" : at->second.source;
}

void Loading::Refuse(std::string_view key, std::string_view value, std::string_view what) {
  mistakes.push_back(std::string(key) + ": " + Quoted(value) + " " + std::string(what) + " (" +
                     SourceOf(key) + ")");
}

void Loading::RefuseSecret(std::string_view key, std::string_view what) {
  mistakes.push_back(std::string(key) + ": **** " + std::string(what) + " (" + SourceOf(key) + ")");
}

bool ReadSecretFile(Loading& loading, std::string_view key, const std::string& path,
                    const std::string& source, Raw* out) {
  absl::StatusOr<std::string> text = ReadSecret(path, kMaxSecretFileBytes);
  if (!text.ok()) {
    loading.mistakes.push_back(std::string(key) + ": " + Quoted(path) +
                               " cannot be read: " + std::string(Std(text.status().message())) +
                               ", want a readable file (" + source + ")");
    return false;
  }
  if (text->empty()) {
    loading.mistakes.push_back(std::string(key) + ": " + Quoted(path) +
                               " is empty, want the secret in it (" + source + ")");
    return false;
  }
  *out = Raw{};
  out->text = *std::move(text);
  out->source = source;
  out->path = path;
  return true;
}

bool FromEnvironment(Loading& loading, std::string_view key, const std::string& variable,
                     bool secret, Raw* out) {
  const Environment& environment = loading.options.environment;
  const auto set = [&](const std::string& name) {
    const auto at = environment.find(name);
    return at != environment.end() && !at->second.empty() ? &at->second : nullptr;
  };
  const std::string* plain = set(variable);
  const std::string* file = secret ? set(variable + "_FILE") : nullptr;
  if (plain != nullptr && file != nullptr) {
    loading.mistakes.push_back(std::string(key) + ": " + variable + " and " + variable +
                               "_FILE are both set, want one of them (environment)");
    return false;
  }
  if (file != nullptr) {
    return ReadSecretFile(loading, key, *file, "environment " + variable + "_FILE", out);
  }
  if (plain == nullptr) {
    return false;
  }
  *out = Raw{};
  out->text = *plain;
  out->source = "environment " + variable;
  return true;
}

absl::StatusOr<Config> LoadText(std::string_view toml, std::string_view origin,
                                const LoadOptions& options) {
  AURORA_ASSIGN_OR_RETURN(const SettingsFile file, ParseSettings(toml, origin));
  Loading loading{options, {}, file.mistakes, {}};
  std::vector<FileValue> providers;
  const FileMap known = SortFile(loading, file.values, providers);
  AURORA_RETURN_IF_ERROR(LoadSettings(loading, known));
  Derive(loading);
  loading.config.proxy = ProxyOf(loading.options.environment);
  loading.config.policy = file.policy;
  loading.config.warnings.insert(loading.config.warnings.end(), file.warnings.begin(), file.warnings.end());
  LoadProviders(loading, providers);
  WarnAboutVariables(loading);
  Validate(loading);
  AddSecretFiles(loading);
  if (!loading.mistakes.empty()) {
    return AsStatus(loading.mistakes);
  }
  return std::move(loading.config);
}

namespace {

absl::StatusOr<Config> StorageDirsOfText(std::string_view toml, std::string_view origin, const LoadOptions& options) {
  AURORA_ASSIGN_OR_RETURN(const SettingsFile file, ParseSettings(toml, origin));
  Loading loading{options, {}, file.mistakes, {}};
  std::vector<FileValue> providers;
  const FileMap known = SortFile(loading, file.values, providers);
  for (const Setting& setting : Settings()) {
    if (setting.key == "storage.state_dir" || setting.key == "storage.runtime_dir" ||
        setting.key == "storage.backup_dir") {
      LoadSetting(loading, setting, known);
    }
  }
  if (!loading.mistakes.empty()) {
    return AsStatus(loading.mistakes);
  }
  return std::move(loading.config);
}

constexpr std::string_view kFromDefaultPath = "the default path";

// Returns the path of the settings file, or "" if there is none, and what has named it.
std::pair<std::string, std::string> FindSettings(const LoadOptions& options) {
  if (!options.config_path.empty()) {
    return {options.config_path, "--config"};
  }
  if (const auto at = options.environment.find("AURORA_CONFIG");
      at != options.environment.end() && !at->second.empty()) {
    return {at->second, "environment AURORA_CONFIG"};
  }
  for (const char* path : {kDefaultToml, kDefaultYaml}) {
    if (::access(path, F_OK) == 0) {
      return {path, std::string(kFromDefaultPath)};
    }
  }
  return {};
}

absl::StatusOr<Config> LoadFileWith(decltype(&LoadText) load, const LoadOptions& options) {
  const auto [path, source] = FindSettings(options);
  if (path.empty()) {
    return load("", "", options);
  }
  const absl::StatusOr<std::string> text = ReadFile(path, kMaxConfigBytes);
  if (!text.ok()) {
    return InvalidArgument("config: " + Quoted(path) +
                           " cannot be read: " + std::string(Std(text.status().message())) +
                           ", want a readable YAML or TOML file (" + source + ")");
  }

  absl::StatusOr<Config> config = load(*text, path, options);
  const bool is_default_toml = source == kFromDefaultPath && path == kDefaultToml;
  if (config.ok() && is_default_toml && ::access(kDefaultYaml, F_OK) == 0) {
    config->warnings.push_back(std::string(kDefaultYaml) + " is ignored because " + kDefaultToml +
                               " exists; merge them into one");
  }
  return config;
}

}  // namespace

absl::StatusOr<Config> Load(const LoadOptions& options) {
  return LoadFileWith(LoadText, options);
}

absl::StatusOr<Config> LoadStorageDirs(const LoadOptions& options) {
  return LoadFileWith(StorageDirsOfText, options);
}

std::string SettingsPath(const LoadOptions& options) {
  return FindSettings(options).first;
}

std::string PrintConfig(const Config& config) {
  std::string out;
  for (const EffectiveValue& value : config.values) {
    out += value.key + " = " + QuotedUnmasked(value.value) + "  # " + value.source + "\n";
  }
  return out;
}

bool Admin::ForwardOn(const HostPort& server_listen) const {
  if (tls.enabled()) {
    return false;  // forwarding would use clear text, or meet a certificate for another name
  }
  if (rest_listen.port == 0) {
    return false;  // the data plane cannot know the port that the kernel chose
  }
  return on_proxy_port == OnProxyPort::kTrue ||
         (on_proxy_port == OnProxyPort::kAuto && IsLoopbackHost(server_listen.host));
}

std::string_view ToString(FailoverMode mode) {
  switch (mode) {
    case FailoverMode::kSingleNode:
      return "single_node";
    case FailoverMode::kActivePassive:
      return "active_passive";
    case FailoverMode::kActiveActive:
      return "active_active";
  }
  return "";
}

std::string_view ToString(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return "debug";
    case LogLevel::kInfo:
      return "info";
    case LogLevel::kWarn:
      return "warn";
    case LogLevel::kError:
      return "error";
  }
  return "";
}

bool SetsRetired(const Config& config, std::string_view key) {
  const std::string start = RetiredWarningStart(key);
  return std::ranges::any_of(config.warnings, [&start](const std::string& line) { return line.starts_with(start); });
}

}  // namespace aurora::config
