#include "controlplane/signin/oauth/form.h"

#include <algorithm>

#include "shared/base/status.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/sha256.h"
#include "shared/http/message.h"
#include "shared/http/query.h"
#include "shared/http/url.h"

namespace aurora::signin {

absl::StatusOr<Form> Form::Parse(std::string_view text) {
  constexpr size_t kParametersMax = 64;
  Form form;
  while (!text.empty()) {
    const http::QueryParameter parameter = http::TakeParameter(text);
    std::string encoded(parameter.value.value_or(""));
    std::ranges::replace(encoded, '+', ' ');
    std::string value;
    const bool decoded = http::PercentDecode(encoded, value);
    const bool repeated = decoded && !value.empty() && !form.values_.emplace(parameter.name, value).second;
    if (repeated && parameter.name == "resource") {
      form.values_["resource"] += " " + value;
    } else if (repeated || !decoded) {
      return InvalidArgument("The parameter '" + std::string(parameter.name.substr(0, 32)) +
                             "' must occur once, and be percent-encoded.");
    }
    if (form.values_.size() > kParametersMax) {
      return InvalidArgument("A request may have at most 64 parameters.");
    }
  }
  return form;
}

std::string Form::operator[](std::string_view name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

bool HasCookie(std::string_view cookies, std::string_view name, std::string_view value) {
  const std::string wanted = std::string(name).append("=").append(value);
  while (!cookies.empty() && !value.empty()) {
    cookies.remove_prefix(std::min(cookies.find_first_not_of("; "), cookies.size()));
    const std::string_view cookie = cookies.substr(0, cookies.find(';'));
    if (crypto::ConstantTimeEqual(cookie, wanted)) {
      return true;
    }
    cookies.remove_prefix(cookie.size());
  }
  return false;
}

std::string BasicUser(std::string_view authorization) {
  constexpr std::string_view kBasic = "Basic ";
  if (!http::EqualsIgnoreCase(authorization.substr(0, kBasic.size()), kBasic)) {
    return "";
  }
  const std::string pair = crypto::Base64Decode(authorization.substr(kBasic.size())).value_or("");
  std::string user;
  return http::PercentDecode(pair.substr(0, pair.rfind(':')), user) ? user : "";
}

std::string WithQuery(const std::string& url, const std::string& query) {
  return query.empty() ? url : url + (url.find('?') == std::string::npos ? "?" : "&") + query;
}

}  // namespace aurora::signin
