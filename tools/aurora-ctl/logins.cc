#include "tools/aurora-ctl/logins.h"

#include <cerrno>
#include <chrono>
#include <filesystem>
#include <system_error>

#include <fcntl.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>
#include <unistd.h>

#include "shared/base/status.h"
#include "shared/config/toml_file.h"
#include "shared/crypto/encoding.h"
#include "shared/json/parse.h"

namespace aurora::ctl {
namespace {

using LoginJson = nlohmann::json;

constexpr int64_t kRenewBefore = 30;  // seconds

struct LoginField {
  const char* name;
  std::string KeptLogin::* text;
};
constexpr LoginField kLoginFields[] = {
    {"issuer", &KeptLogin::issuer}, {"client_id", &KeptLogin::client_id}, {"ca_file", &KeptLogin::ca_file},
    {"scopes", &KeptLogin::scopes}, {"id_token", &KeptLogin::id_token},   {"refresh_token", &KeptLogin::refresh_token}};

int64_t NowSeconds() {
  return std::chrono::duration_cast<std::chrono::seconds>(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace

openid::BlockingClient ClientOf(const KeptLogin& login, const Environment& environment) {
  return {{.issuer = login.issuer, .client_id = login.client_id, .scopes = login.scopes},
          {login.ca_file, config::ProxyOf(environment), login.use_proxy, "--use-proxy"}};
}

absl::Status TakeTokens(const openid::Login& result, KeptLogin& login) {
  const absl::Status& problem = result.claims.status();
  if (!result.tokens.has_value()) {
    return absl::IsUnavailable(problem) ? problem : Unauthenticated(Std(problem.message()));
  }
  if (result.tokens->id_token.empty()) {
    return Unauthenticated("the issuer's response has no id_token; the scopes must include openid");
  }
  login.id_token = result.tokens->id_token;
  login.refresh_token = result.tokens->refresh_token.empty() ? login.refresh_token : result.tokens->refresh_token;
  login.expires_s = ExpiryOf(login.id_token);
  return absl::OkStatus();
}

std::string UserConfigPath(const Environment& environment, const std::string& name) {
  const auto value = [&](const char* variable) {
    const auto at = environment.find(variable);
    return at == environment.end() ? std::string() : at->second;
  };
  const std::string base = value("XDG_CONFIG_HOME").empty() ? value("HOME") + "/.config" : value("XDG_CONFIG_HOME");
  return base + "/aurora/" + name;
}

absl::Status ReplaceFile(const std::string& path, const std::string& text) {
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  const std::string fresh = path + ".new";
  ::unlink(fresh.c_str());
  const int fd = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
  bool good = fd >= 0 && ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0;
  if (fd >= 0) {
    good = ::close(fd) == 0 && good;
  }
  if (!good || ::rename(fresh.c_str(), path.c_str()) != 0) {
    return InvalidArgument(path + ": cannot be written: " + std::system_category().message(errno));
  }
  return absl::OkStatus();
}

int64_t ExpiryOf(std::string_view id_token) {
  const size_t first = std::min(id_token.find('.'), id_token.size());
  const std::string_view rest = id_token.substr(std::min(first + 1, id_token.size()));
  const LoginJson claims = ParseJson(crypto::Base64UrlDecode(rest.substr(0, rest.find('.'))).value_or(""));
  const auto found = claims.find("exp");
  return found != claims.end() && found->is_number_integer() ? found->get<int64_t>() : 0;
}

absl::StatusOr<std::map<std::string, KeptLogin>> LoadLogins(const Environment& environment) {
  const std::string path = UserConfigPath(environment, "logins.json");
  std::map<std::string, KeptLogin> out;
  struct stat found{};
  if (::stat(path.c_str(), &found) != 0) {
    return out;
  }
  if ((found.st_mode & 077) != 0) {
    return InvalidArgument(path + " may be read or written by others: chmod 600 it");
  }
  AURORA_ASSIGN_OR_RETURN(const std::string text, config::ReadFile(path, config::kMaxConfigBytes));
  const LoginJson all = ParseJson(text);
  if (!all.is_object()) {
    return InvalidArgument(path + " cannot be read; delete it and sign in again");
  }
  for (const auto& [address, kept] : all.items()) {
    KeptLogin& login = out[address];
    for (const LoginField& field : kLoginFields) {
      const auto at = kept.find(field.name);
      login.*field.text = at != kept.end() && at->is_string() ? at->get<std::string>() : "";
    }
    login.use_proxy = kept.contains("use_proxy") && kept["use_proxy"] == true;
    login.expires_s = ExpiryOf(login.id_token);
  }
  return out;
}

absl::Status SaveLogins(const Environment& environment, const std::map<std::string, KeptLogin>& logins) {
  LoginJson all = LoginJson::object();
  for (const auto& [address, login] : logins) {
    for (const LoginField& field : kLoginFields) {
      all[address][field.name] = login.*field.text;
    }
    all[address]["use_proxy"] = login.use_proxy;
  }
  return ReplaceFile(UserConfigPath(environment, "logins.json"), all.dump(1) + "\n");
}

absl::StatusOr<std::string> LoginToken(const Environment& environment, const std::string& address) {
  AURORA_ASSIGN_OR_RETURN(auto logins, LoadLogins(environment));
  const auto found = logins.find(address);
  if (found == logins.end()) {
    return std::string();
  }
  KeptLogin& login = found->second;
  if (NowSeconds() + kRenewBefore < login.expires_s) {
    return login.id_token;
  }
  const absl::Status renewed = login.refresh_token.empty()
                                   ? Unauthenticated("it has expired")
                                   : TakeTokens(ClientOf(login, environment).Refresh(login.refresh_token), login);
  if (!renewed.ok()) {
    return InvalidArgument("the sign-in at " + address + " has ended (" + std::string(Std(renewed.message())) +
                           "): aurora-ctl login, or aurora-ctl logout to continue without it");
  }
  AURORA_RETURN_IF_ERROR(SaveLogins(environment, logins));
  return login.id_token;
}

}  // namespace aurora::ctl
