#include "tools/aurora-ctl/reconcile/vendor_api.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "shared/base/status.h"
#include "shared/base/time.h"
#include "shared/httpclient/proxy_rules.h"
#include "shared/json/parse.h"
#include "shared/protojson/protojson.h"

namespace aurora::ctl::reconcile {
namespace {

constexpr size_t kVendorResponseBytesMax = size_t{64} << 20;
constexpr size_t kVendorPagesMax = 10'000;
constexpr int kVendorAttempts = 3;
constexpr int kVendorPauseSecondsMax = 60;

absl::Status ErrorOfVendorStatus(int status) {
  switch (status) {
    case 400:
      return InvalidArgument("the vendor has rejected the query (status 400)");
    case 401:
      return Unauthenticated("the vendor does not accept the admin key (status 401); check that it has not expired");
    case 403:
      return PermissionDenied(
          "the key may not read this (status 403); use an admin key of the organization, not a key for models");
    case 404:
      return NotFound("the server does not have this API (status 404); check --url");
    case 429:
      return ResourceExhausted("the vendor's rate limit is exceeded (status 429); try again in a few minutes");
    default:
      return Internal(absl::StrCat("the vendor has returned status ", status, "; try again later"));
  }
}

// Returns the seconds to wait before the next attempt, or nothing if there should be none.
std::optional<int> PauseAfter(const httpclient::Answer& response, int attempt) {
  const bool is_temporary = response.status == 429 || response.status >= 500;
  int seconds = 0;
  if (!absl::SimpleAtoi(response.retry_after, &seconds)) {
    seconds = 2 * attempt;
  }
  const bool retries = is_temporary && attempt < kVendorAttempts && seconds <= kVendorPauseSecondsMax;
  return retries ? std::optional(std::max(seconds, 0)) : std::nullopt;
}

}  // namespace

VendorApi::VendorApi(http::Url url, crypto::Secret headers, httpclient::Egress egress)
    : url_(std::move(url)), headers_(std::move(headers)), egress_(std::move(egress)) {}

absl::StatusOr<httpclient::Answer> VendorApi::Send(const std::string& target) const {
  // A proxy could read a request without TLS, so that goes directly.
  AURORA_ASSIGN_OR_RETURN(const httpclient::ProxyRules rules, httpclient::ProxyRules::Create(egress_.proxy));
  httpclient::Connection::Options options;
  options.proxy = url_.tls ? rules.For(url_.host, url_.port, url_.tls) : nullptr;
  const httpclient::Server server{.host = url_.host, .port = url_.port, .tls = url_.tls, .ca_file = egress_.ca_file};
  AURORA_ASSIGN_OR_RETURN(const std::unique_ptr<httpclient::Connection> connection,
                          httpclient::Connection::Open(server, options));

  std::string request =
      absl::StrCat("GET ", url_.path, target, " HTTP/1.1\r\nHost: ", url_.authority, "\r\n", Absl(headers_.Reveal()),
                   "User-Agent: aurora\r\nAccept: application/json\r\nAccept-Encoding: identity\r\n"
                   "Connection: close\r\n\r\n");
  absl::StatusOr<httpclient::Answer> response =
      connection->Send(request, kVendorResponseBytesMax, Duration::Seconds(120));
  crypto::Wipe(request);
  return response;
}

absl::StatusOr<nlohmann::json> VendorApi::Get(const std::string& target) const {
  for (int attempt = 1;; ++attempt) {
    const absl::StatusOr<httpclient::Answer> response = Send(target);
    if (!response.ok()) {
      return absl::UnavailableError(response.status().message());
    }
    if (response->status == 200) {
      return ParseJson(response->body);
    }
    const std::optional<int> pause = PauseAfter(*response, attempt);
    if (!pause.has_value()) {
      return ErrorOfVendorStatus(response->status);
    }
    std::this_thread::sleep_for(std::chrono::seconds(*pause));
  }
}

absl::Status VendorApi::EachPage(const std::string& target, const Paging& paging, const OnPage& on_page) const {
  const auto read_all = [&]() -> absl::Status {
    std::set<std::string> cursors;
    for (std::string next = target;;) {
      AURORA_ASSIGN_OR_RETURN(const nlohmann::json page, Get(next));
      if (!JsonAt(page, "data").is_array()) {
        return UnexpectedResponse("it has no list");
      }
      AURORA_RETURN_IF_ERROR(on_page(page));

      const std::string cursor = TextAt(page, paging.member);
      const nlohmann::json& has_more = JsonAt(page, "has_more");
      if (has_more.is_boolean() ? !has_more.get<bool>() : cursor.empty()) {
        return absl::OkStatus();
      }
      if (cursor.empty() || !cursors.insert(cursor).second || cursors.size() >= kVendorPagesMax) {
        return UnexpectedResponse("its pages do not end");
      }
      next = absl::StrCat(target, "&", paging.parameter, "=", http::PercentEncoded(cursor));
    }
  };
  return WithContext(absl::StrCat(url_.authority, url_.path, Absl(http::PathOf(target))), read_all());
}

const nlohmann::json& JsonAt(const nlohmann::json& object, const char* name) {
  static const nlohmann::json kAbsent;
  const auto found = object.find(name);
  return found == object.end() ? kAbsent : *found;
}

std::string TextAt(const nlohmann::json& object, const char* name) {
  const nlohmann::json& value = JsonAt(object, name);
  return value.is_string() ? value.get<std::string>() : "";
}

std::optional<double> NumberAt(const nlohmann::json& object, const char* name) {
  const nlohmann::json& value = JsonAt(object, name);
  double number = 0;
  if (value.is_number()) {
    number = value.get<double>();
  } else if (!absl::SimpleAtod(TextAt(object, name), &number)) {
    return std::nullopt;
  }
  return std::isfinite(number) ? std::optional(number) : std::nullopt;
}

std::optional<int64_t> TimeAt(const nlohmann::json& object, const char* name) {
  const absl::StatusOr<protojson::Time> time = protojson::ParseTime(TextAt(object, name));
  return time.ok() ? std::optional(time->seconds) : std::nullopt;
}

absl::StatusOr<double> DollarsAt(const nlohmann::json& object, const char* name, double per_dollar) {
  constexpr double kLineUsdMax = 1e8;
  const std::optional<double> amount = NumberAt(object, name);
  if (!amount.has_value() || std::abs(*amount / per_dollar) > kLineUsdMax) {
    return UnexpectedResponse("a line has no valid amount");
  }
  const std::string currency = TextAt(object, "currency");
  if (!currency.empty() && !absl::EqualsIgnoreCase(currency, "usd")) {
    return FailedPrecondition("the bill is not in US dollars, so it cannot be compared");
  }
  return *amount / per_dollar;
}

absl::Status UnexpectedResponse(std::string_view what) {
  return DataLoss(absl::StrCat("the response is not that of the vendor's admin API: ", Absl(what)));
}

}  // namespace aurora::ctl::reconcile
