#include "controlplane/admin/rest/call.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "controlplane/admin/handlers/policy/precondition.h"
#include "shared/http/url.h"
#include "shared/schema/kinds.h"

namespace aurora::admin::rest {
namespace {

// The field that an error is about: "rate_limits.tokens_per_day: must be …" -> the part before the colon, if it looks
// like a field.
std::string_view ParamOf(std::string_view message) {
  const size_t colon = message.find(": ");
  if (colon == std::string_view::npos) {
    return {};
  }
  const std::string_view field = message.substr(0, colon);
  const auto fits = [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '_' || c == '.' || c == '[' ||
           c == ']';
  };
  for (const char c : field) {
    if (!fits(c)) {
      return {};
    }
  }
  return field;
}

}  // namespace

std::string_view EntityKindOf(const Route& route) {
  constexpr std::pair<std::string_view, std::string_view> kOwnRoutes[] = {
      {"auth-keys/", schema::kAuthKey}, {"providers/", schema::kProvider},           {"models/", schema::kModel},
      {"aliases/", schema::kAlias},     {"model-overrides/", schema::kModelOverride}};
  if (route.method == http::Method::kGet || route.query.empty()) {  // every write has the parameter `wait`
    return "";
  }
  for (const auto& [prefix, kind] : kOwnRoutes) {
    if (route.pattern.starts_with(prefix)) {
      return kind;
    }
  }
  return route.kind == nullptr ? "" : route.kind->name;
}

bool Matches(std::string_view pattern, std::string_view path, std::string_view* captured) {
  const size_t mark = pattern.find_first_of(":*");
  if (mark == std::string_view::npos) {
    return pattern == path;
  }
  const std::string_view before = pattern.substr(0, mark);
  const size_t slash = pattern.find('/', mark);
  const std::string_view after =
      slash == std::string_view::npos ? std::string_view() : pattern.substr(slash);
  if (path.size() <= before.size() + after.size() || !path.starts_with(before) ||
      !path.ends_with(after)) {
    return false;
  }
  const std::string_view taken =
      path.substr(before.size(), path.size() - before.size() - after.size());
  if (pattern[mark] == ':' && taken.find('/') != std::string_view::npos) {
    return false;
  }
  *captured = taken;
  return true;
}

absl::StatusOr<std::string> PercentDecode(std::string_view text, bool plus_is_space) {
  if (text.contains('\0') || text.contains("%00")) {
    return InvalidArgument("a NUL byte is not allowed");
  }

  std::string encoded(text);
  if (plus_is_space) {
    std::ranges::replace(encoded, '+', ' ');
  }
  std::string decoded;
  if (!http::PercentDecode(encoded, decoded)) {
    return InvalidArgument("'%' must be followed by two hex digits");
  }
  return decoded;
}

absl::StatusOr<std::map<std::string, std::string>> ParseQuery(std::string_view query,
                                                              std::string_view known) {
  std::map<std::string, std::string> out;
  const std::vector<std::string> names = absl::StrSplit(Absl(known), ' ', absl::SkipEmpty());
  for (const absl::string_view piece : absl::StrSplit(Absl(query), '&', absl::SkipEmpty())) {
    const std::string_view pair = Std(piece);
    const size_t equals = std::min(pair.find('='), pair.size());
    AURORA_ASSIGN_OR_RETURN(std::string name, PercentDecode(pair.substr(0, equals), true));
    AURORA_ASSIGN_OR_RETURN(
        std::string value,
        PercentDecode(equals < pair.size() ? pair.substr(equals + 1) : std::string_view(),
                            true));
    if (std::find(names.begin(), names.end(), name) == names.end()) {
      return InvalidArgument(
          name + ": unknown query parameter" +
          (names.empty() ? " (there are none here)" : "; known here: " + std::string(known)));
    }
    if (!out.emplace(name, std::move(value)).second) {
      return InvalidArgument(name + ": given twice");
    }
  }
  return out;
}

Failure FailureOf(absl::StatusCode code, bool store_open) {
  switch (code) {
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
      return {400, "invalid_request_error", "invalid_value"};
    case absl::StatusCode::kUnauthenticated:
      return {401, "authentication_error", "invalid_admin_token"};
    case absl::StatusCode::kPermissionDenied:
      return {403, "permission_error", "permission_denied"};
    case absl::StatusCode::kNotFound:
      return {404, "not_found_error", "not_found"};
    case absl::StatusCode::kAlreadyExists:
      return {409, "conflict_error", "already_exists"};
    case absl::StatusCode::kAborted:
      return {409, "conflict_error", "conflict"};
    case absl::StatusCode::kFailedPrecondition:
      return store_open ? Failure{409, "conflict_error", "failed_precondition"}
                        : Failure{503, "unavailable_error", "store_unavailable"};
    case absl::StatusCode::kResourceExhausted:
      return {503, "unavailable_error", "resource_exhausted"};
    case absl::StatusCode::kDataLoss:
      return {503, "unavailable_error", "store_unavailable"};
    case absl::StatusCode::kUnavailable:
      return {503, "unavailable_error", "unavailable"};
    case absl::StatusCode::kUnimplemented:
      return {501, "not_implemented_error", "not_implemented"};
    case absl::StatusCode::kDeadlineExceeded:
      return {504, "unavailable_error", "deadline_exceeded"};
    default:
      return {500, "internal_error", "internal"};
  }
}

httpd::Response ErrorResponse(const Failure& failure, std::string_view message,
                              std::string_view param) {
  nlohmann::ordered_json error;
  error["type"] = failure.type;
  error["message"] = message;
  error["param"] = param.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(param);
  error["code"] = failure.code;
  httpd::Response response;
  response.status = failure.status;
  response.content_type = "application/json";
  nlohmann::ordered_json body;
  body["error"] = std::move(error);
  // A message may quote what the caller sent. Bytes that are not UTF-8 are replaced, because the JSON library would
  // otherwise throw.
  response.body = body.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  return response;
}

httpd::Response ErrorResponse(const absl::Status& status, bool store_open) {
  const std::string_view message = Std(status.message());
  if (admin::IsFailedPrecondition(status)) {
    return ErrorResponse({412, "conflict_error", "precondition_failed"}, message, "");
  }
  return ErrorResponse(FailureOf(status.code(), store_open), message,
                       absl::IsInvalidArgument(status) ? ParamOf(message) : std::string_view());
}

}  // namespace aurora::admin::rest
