// What `aurora-ctl login` keeps: a token for each address, in $XDG_CONFIG_HOME/aurora/logins.json (~/.config if the
// variable is not set). Thread: one. Errors: InvalidArgument names the file, or says that the sign-in has ended.
// Always: the file has mode 0600 and is replaced as a whole. A token is sent only to the address that it was made for.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "shared/idprovider/blocking_client.h"

namespace aurora::ctl {

struct KeptLogin {
  std::string issuer;
  std::string client_id;
  std::string ca_file;
  std::string scopes;
  bool use_proxy = false;
  std::string id_token;
  std::string refresh_token;  // "" = none
  int64_t expires_s = 0;
};

using Environment = std::map<std::string, std::string>;

absl::StatusOr<std::map<std::string, KeptLogin>> LoadLogins(const Environment& environment);
absl::Status SaveLogins(const Environment& environment, const std::map<std::string, KeptLogin>& logins);

openid::BlockingClient ClientOf(const KeptLogin& login, const Environment& environment);
// The node checks the ID token, so a wrong clock on this machine is no error.
absl::Status TakeTokens(const openid::Login& result, KeptLogin& login);

// The token for this address; "" if nobody has signed in there. One that has ended is renewed.
absl::StatusOr<std::string> LoginToken(const Environment& environment, const std::string& address);

// When an ID token ends, in Unix seconds; 0 = it does not say. The node checks the token, not this program.
int64_t ExpiryOf(std::string_view id_token);

// $XDG_CONFIG_HOME/aurora/NAME.
std::string UserConfigPath(const Environment& environment, const std::string& name);
// Writes a file of mode 0600 in the place of the old one.
absl::Status ReplaceFile(const std::string& path, const std::string& text);

}  // namespace aurora::ctl
