// Form: the parameters of a query or of a form's body. Source: RFC 6749, section 3.1. Thread: a value.
// Errors: InvalidArgument for a parameter that is repeated or badly encoded; the message has no value.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace aurora::signin {

class Form {
 public:
  static absl::StatusOr<Form> Parse(std::string_view text);

  // "": it is missing. RFC 8707 lets `resource` repeat, and its values are joined by spaces.
  std::string operator[](std::string_view name) const;

 private:
  std::map<std::string, std::string, std::less<>> values_;
};

// Whether the Cookie header has this cookie with this value, which must not be empty.
bool HasCookie(std::string_view cookies, std::string_view name, std::string_view value);
// The user name of HTTP Basic authentication, where some clients put their id; "": there is none.
std::string BasicUser(std::string_view authorization);
// Appends an encoded query to a URL that may have one.
std::string WithQuery(const std::string& url, const std::string& query);

}  // namespace aurora::signin
