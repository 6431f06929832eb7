// What the token requests of this module share. Thread: pure.
#pragma once

#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "shared/http/url.h"

namespace aurora::accounts {

inline constexpr const char* kAzureScope = "https://cognitiveservices.azure.com/.default";
inline constexpr const char* kGoogleScope = "https://www.googleapis.com/auth/cloud-platform";

// "": the member is missing or is not a string.
inline std::string TextOf(const nlohmann::json& object, const char* name) {
  const auto at = object.find(name);
  return at != object.end() && at->is_string() ? at->get<std::string>() : std::string();
}

inline void AddField(std::string_view name, std::string_view value, std::string& form) {
  form.append(form.empty() ? "" : "&").append(name).append("=");
  http::PercentEncode(value, [&form](std::string_view part) { form += part; });
}

// `authority` "": that of the public cloud.
inline std::string EntraTokenUrl(std::string_view authority, std::string_view tenant) {
  std::string url(authority.empty() ? "https://login.microsoftonline.com" : authority);
  return url.append(url.ends_with('/') ? "" : "/").append(tenant).append("/oauth2/v2.0/token");
}

}  // namespace aurora::accounts
