#include "shared/signin/messages.h"

#include <utility>

namespace aurora::signin {

Response JsonResponse(int status, std::string body) {
  return {status, "application/json", "Cache-Control: no-store\r\nX-Content-Type-Options: nosniff\r\n",
          std::move(body)};
}

Response ErrorResponse(int status, std::string_view code, std::string_view description) {
  std::string body = std::string(R"({"error":")").append(code).append(R"(","error_description":")");
  for (const char c : description) {
    body += c == '"' ? '\'' : c >= ' ' && c <= '~' && c != '\\' ? c : '?';
  }
  Response response = JsonResponse(status, body + "\"}");
  response.headers += status >= 500 ? "Retry-After: 1\r\n" : status == 429 ? "Retry-After: 60\r\n" : "";
  return response;
}

}  // namespace aurora::signin
