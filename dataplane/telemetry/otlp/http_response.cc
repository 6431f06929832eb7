#include "dataplane/telemetry/otlp/http_response.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/time/time.h"
#include "dataplane/telemetry/otlp/encode.h"
#include "shared/json/parse.h"

namespace aurora::otlp {
namespace {

using telemetry::Reply;

Duration PauseOf(const std::string& retry_after, int64_t unix_us) {
  constexpr int64_t kSecondsMax = 1'000'000;
  int64_t seconds = 0;
  if (absl::Time date; absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", retry_after, &date, nullptr)) {
    seconds = std::max<int64_t>(absl::ToUnixSeconds(date), 0) - unix_us / 1'000'000;
  } else if (!absl::SimpleAtoi(retry_after, &seconds)) {
    return {};
  }
  return Duration::Seconds(std::clamp<int64_t>(seconds, 0, kSecondsMax));
}

// The body decides, because web frameworks label a plain "OK" as text/html too.
bool IsWebPage(std::string_view body) {
  constexpr auto kTags = std::to_array<std::string_view>({"<!doctype html", "<html", "<head>", "<body", "<title",
                                                          "<meta ", "<script", "<form", "<h1", "<div", "<p>", "<a "});
  const std::string text = absl::AsciiStrToLower(std::string(body));
  return std::ranges::any_of(kTags, [&text](std::string_view tag) { return text.find(tag) != std::string::npos; });
}

Reply NotAcknowledged(std::string why) {
  return {.kind = Reply::Kind::kRefused, .pause = {}, .why = std::move(why)};
}

bool ReportsError(const std::string& name, const nlohmann::json& value) {
  if (name == "error") {
    const bool has_text = value.is_string() && !value.get_ref<const std::string&>().empty();
    return has_text || (value.is_object() && !value.empty());
  }
  if (name == "success" || name == "ok") {
    return value.is_boolean() && !value.get<bool>();
  }
  return name == "status" && value == "error";
}

Reply ReadJsonSuccess(const nlohmann::json& body) {
  for (const auto& [name, value] : body.items()) {
    if (ReportsError(name, value)) {
      return NotAcknowledged("it returned an error in JSON instead of an acknowledgement");
    }
  }

  Reply reply;
  const auto partial = body.find(body.contains("partial_success") ? "partial_success" : "partialSuccess");
  if (partial == body.end() || !partial->is_object()) {
    return reply;
  }
  for (const auto& [name, value] : partial->items()) {
    const std::string text = value.is_string() ? value.get<std::string>() : "";
    if (name.starts_with("error")) {
      reply.why = text;
    } else if (name.starts_with("rejected") && !absl::SimpleAtoi(text, &reply.rejected)) {
      reply.rejected = value.is_number_integer() ? value.get<int64_t>() : 0;
    }
  }
  return reply;
}

// OTLP requires protobuf, but many sinks acknowledge with JSON or a word. So only what is no acknowledgement fails.
Reply ReadSuccess(std::string_view body) {
  if (const nlohmann::json json = ParseJson(body); json.is_object()) {
    return ReadJsonSuccess(json);
  }

  Reply reply = ReadTaken(body);
  const bool is_partial_success = reply.rejected != 0 || !reply.why.empty();
  if (!is_partial_success && IsWebPage(body)) {
    return NotAcknowledged("it returned a web page instead of an acknowledgement; check the endpoint and any proxy");
  }
  return reply;
}

}  // namespace

telemetry::Reply ReadHttpResponse(int status, std::string_view retry_after, std::string_view body, int64_t unix_us) {
  if (status / 100 == 2) {
    return ReadSuccess(body);
  }
  return {.kind = telemetry::KindOfStatus(status),
          .pause = PauseOf(std::string(retry_after), unix_us),
          .why = "it returned " + std::to_string(status),
          .bad_message = status == 400 || status == 413 || status == 422};
}

}  // namespace aurora::otlp
