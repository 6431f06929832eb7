// VendorApi: blocking GET requests to a vendor's admin API, through the proxy of the environment. It does not use
// httpclient::SendTo, which cannot send the headers that Anthropic requires. Thread: one.
// Bounds: 64 MiB and two minutes for a response, and 10 000 pages for a list.
// Errors: Unauthenticated (401), PermissionDenied (403), NotFound (404), InvalidArgument (400), Unavailable (no
// connection), and others for the remaining statuses and for a response that is not understood.
// Always: no error quotes a response or a header, because those may have the key. No redirect is followed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include <nlohmann/json.hpp>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "shared/crypto/secret.h"
#include "shared/http/url.h"
#include "shared/httpclient/connection.h"
#include "shared/httpclient/send_to.h"

namespace aurora::ctl::reconcile {

// How a list names its next page.
struct Paging {
  const char* member;     // of the response
  const char* parameter;  // of the next request
};
inline constexpr Paging kReportPaging = {"next_page", "page"};

class VendorApi {
 public:
  using OnPage = std::function<absl::Status(const nlohmann::json& page)>;

  // `headers` are whole lines, and one of them has the admin key.
  VendorApi(http::Url url, crypto::Secret headers, httpclient::Egress egress);

  // Calls `on_page` with each page, whose member `data` is an array. `target` has a query.
  absl::Status EachPage(const std::string& target, const Paging& paging, const OnPage& on_page) const;

 private:
  absl::StatusOr<nlohmann::json> Get(const std::string& target) const;
  absl::StatusOr<httpclient::Answer> Send(const std::string& target) const;

  const http::Url url_;
  const crypto::Secret headers_;
  const httpclient::Egress egress_;
};

// These return null, "" or nothing if the value is no object, or if the member is absent or has another type.
const nlohmann::json& JsonAt(const nlohmann::json& object, const char* name);
std::string TextAt(const nlohmann::json& object, const char* name);
// The number may be in a string.
std::optional<double> NumberAt(const nlohmann::json& object, const char* name);
// Reads an RFC 3339 time as Unix seconds.
std::optional<int64_t> TimeAt(const nlohmann::json& object, const char* name);

// Reads an amount, of which `per_dollar` make a dollar. It fails unless the object's `currency` is the US dollar.
absl::StatusOr<double> DollarsAt(const nlohmann::json& object, const char* name, double per_dollar);
absl::Status UnexpectedResponse(std::string_view what);

}  // namespace aurora::ctl::reconcile
