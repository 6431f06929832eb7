#include "tools/aurora/first_key.h"

#include <algorithm>
#include <filesystem>
#include <sstream>
#include <vector>

#include <nlohmann/json.hpp>

#include "shared/base/status.h"
#include "shared/config/toml_file.h"
#include "shared/config/value.h"
#include "shared/json/parse.h"
#include "tools/aurora-ctl/app.h"

namespace aurora::launcher {
namespace {

constexpr size_t kShownCharacters = 4;  // the end of a key that the admin API shows

// What aurora-ctl answers to this command.
absl::StatusOr<nlohmann::json> Ask(const Gateway& gateway, const std::vector<std::string>& command) {
  std::vector<std::string> arguments = {"--addr", "unix://" + gateway.socket, "--timeout", "5s", "-o", "json"};
  arguments.insert(arguments.end(), command.begin(), command.end());
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream err;
  const int code = ctl::Run(arguments, {}, in, out, err);
  nlohmann::json answer = ParseJson(out.str());
  // 8: the data plane has not confirmed the key in time. It is stored all the same.
  if ((code != 0 && code != 8) || !answer.is_object()) {
    return Unavailable(config::Trim(err.str()));
  }
  return answer;
}

bool IsValid(const nlohmann::json& key, const std::string& value) {
  return key.value("enabled", false) && key.value("deactivated_at", nlohmann::json()).is_null() &&
         key.value("redacted_value", "").ends_with(value.substr(value.size() - kShownCharacters));
}

}  // namespace

std::string KeyPath(const Gateway& gateway) {
  return gateway.state_dir + "/api_key";
}

absl::StatusOr<std::string> FirstKey(const Gateway& gateway) {
  AURORA_ASSIGN_OR_RETURN(const nlohmann::json listed, Ask(gateway, {"keys", "list"}));
  const nlohmann::json keys = listed.value("auth_keys", nlohmann::json::array());
  const auto kept = config::ReadFile(KeyPath(gateway), config::kMaxSecretFileBytes);
  const std::string value = kept.ok() ? std::string(config::Trim(*kept)) : "";
  const bool valid = value.size() > kShownCharacters &&
                     std::any_of(keys.begin(), keys.end(), [&](const auto& key) { return IsValid(key, value); });
  return valid ? value : "";
}

std::string DeclaredKeysPath(const Gateway& gateway) {
  const std::string folder = gateway.state_dir + "/keys/";
  std::string path;
  std::error_code error;
  for (std::filesystem::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    path = path.empty() ? it->path().string() : folder;
  }
  return path;
}

void PriceDemoModel(const Gateway& gateway) {
  if (!Ask(gateway, {"pricing", "get", "demo"}).ok()) {
    Ask(gateway, {"pricing", "set", "demo", "--input", "100", "--output", "400"}).IgnoreError();
  }
}

void AddDemoMcpServer(const Gateway& gateway) {
  const auto stored = Ask(gateway, {"mcp-servers", "get", "demo"});
  Ask(gateway, {"mcp-servers", "set", "demo", "--url", "http://" + gateway.demo_listen + "/mcp"}).IgnoreError();
  const auto first = Ask(gateway, {"keys", "get", "first"});
  if (!stored.ok() && first.ok() && first->value("tools", nlohmann::json::array()).empty()) {
    Ask(gateway, {"keys", "update", "first", "--tools", "demo/*"}).IgnoreError();
  }
}

bool HasProvider(const Gateway& gateway) {
  const auto listed = Ask(gateway, {"providers", "list"});
  return !listed.ok() || !listed->value("providers", nlohmann::json::array({nullptr})).empty();
}

}  // namespace aurora::launcher
