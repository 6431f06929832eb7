// Reads what other OAuth servers and clients send. Source: RFC 6749, section 5. Thread: pure.
// Always: no error holds a token, or a description that could repeat one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "controlplane/signin/oauth/context.h"

namespace aurora::signin {

// Anything but a JSON object of moderate depth gives an empty object.
nlohmann::json ParseObject(std::string_view text);
// "" or 0 if the member is missing or has another type.
std::string TextOf(const nlohmann::json& object, const std::string& name);
std::vector<std::string> TextsOf(const nlohmann::json& object, const std::string& name);
int64_t NumberOf(const nlohmann::json& object, const std::string& name);
std::string ToText(const nlohmann::json& value);

// Whether it is https, or http on loopback, and can be the value of a header.
bool IsSecureUrl(std::string_view url);
bool IsLoopbackUrl(std::string_view url);
// The code of an OAuth error, if it has the form of one.
std::string ErrorCode(std::string_view text);
bool IsOutage(const HttpReply& reply);
std::string Describe(const HttpReply& reply);

struct UpstreamTokens {
  std::string access_token;
  std::string refresh_token;
  std::string id_token;
  int64_t expires_s = 0;  // of the access token; 0: unknown
};
// Errors: Unavailable: an outage. PermissionDenied: the grant is not valid. FailedPrecondition: Aurora's client is not.
absl::StatusOr<UpstreamTokens> ReadTokens(const std::string& who, const HttpReply& reply, int64_t now_s);

}  // namespace aurora::signin
