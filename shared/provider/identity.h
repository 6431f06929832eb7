// Identities: values of `api_key` that hold no secret, but name what the node's machine has. Only a node's own
// configuration may hold them, because they give whoever uses them the rights of the machine. Thread: stateless.
#pragma once

#include <string_view>

#include "shared/provider/types.h"

namespace aurora::provider {

inline constexpr std::string_view kInstance = "instance";         // the role or account of the machine or pod
inline constexpr std::string_view kWebIdentity = "web-identity";  // a role that a signed token in a file gives
inline constexpr std::string_view kProfile = "profile:";          // and a name, of Amazon's credentials file
inline constexpr std::string_view kWorkloadIdentity = "workload-identity";  // Entra's federated token in a file
// The type of a Google credential file that names where the machine's own token is.
inline constexpr std::string_view kExternalAccount = "\"external_account\"";

// For error messages.
inline constexpr std::string_view kIdentityRefused =
    "names an identity of a machine, which only that machine's own configuration may do";

constexpr bool IsIdentity(TokenSource source, std::string_view api_key) {
  return (source == TokenSource::kAmazon &&
          (api_key == kInstance || api_key == kWebIdentity || api_key.starts_with(kProfile))) ||
         (source == TokenSource::kGoogle &&
          (api_key == kInstance ||
           (api_key.starts_with('{') && api_key.find(kExternalAccount) != std::string_view::npos))) ||
         (source == TokenSource::kEntra && api_key == kWorkloadIdentity);
}

inline constexpr std::string_view kRoleNeedsKeys = "is an API key, but role_arn needs ACCESS_KEY_ID:SECRET";

// Why a provider cannot assume this role; "": it can, or there is none.
constexpr std::string_view CheckRoleArn(Type type, std::string_view arn) {
  constexpr size_t kArnBytesMax = 2048;
  if (arn.empty()) {
    return "";
  }
  if (type != Type::kBedrock) {
    return "is allowed only for the type bedrock";
  }
  const bool valid = arn.starts_with("arn:aws") && arn.find(":iam::") != std::string_view::npos &&
                     arn.find(":role/") != std::string_view::npos && !arn.ends_with('/') &&
                     arn.size() <= kArnBytesMax && arn.find_first_of(" \t\r\n") == std::string_view::npos;
  return valid ? "" : "is not allowed, want arn:aws:iam::ACCOUNT:role/NAME";
}

// Why STS would not take this external id; "": it would, or there is none.
constexpr std::string_view CheckExternalId(std::string_view role_arn, std::string_view id) {
  constexpr size_t kIdBytesMax = 1224;
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+=,.@:/-";
  if (id.empty()) {
    return "";
  }
  if (role_arn.empty()) {
    return "is allowed only with role_arn";
  }
  const bool valid =
      id.size() >= 2 && id.size() <= kIdBytesMax && id.find_first_not_of(kAllowed) == std::string_view::npos;
  return valid ? "" : "is not allowed, want 2 to 1224 letters, digits and _+=,.@:/-";
}

}  // namespace aurora::provider
