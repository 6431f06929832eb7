#include "shared/s3/client.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "shared/base/status.h"
#include "shared/config/value.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/md5.h"

namespace aurora::s3 {
namespace {

constexpr int kAttemptsMax = 4;
constexpr Duration kFirstBackoff = Duration::Millis(100);
constexpr size_t kListedMax = 1'000'000;
constexpr int64_t kRefreshRetrySeconds = 10;
constexpr std::array<const char*, kOperationNames.size()> kMethods = {"GET", "PUT", "GET", "DELETE"};

std::string FirstVariable(const Machine& machine, std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    if (std::string value(config::Trim(machine.variable(name))); !value.empty()) {
      return value;
    }
  }
  return "";
}

absl::StatusOr<std::string> EtagOf(const httpclient::Answer& response) {
  const std::string_view etag = response.Header("etag");
  if (etag.empty()) {
    return Unavailable("the store's response has no ETag; check AWS_ENDPOINT_URL_S3");
  }
  return std::string(etag);
}

// A signed request goes only to Amazon's own hosts, and only with TLS.
std::string HostOfAmazon(const std::string& location) {
  const absl::StatusOr<http::Url> url = http::ParseBaseUrl(http::PathOf(location));
  const bool is_amazon = url.ok() && url->tls && !aws::RegionOfHost(url->host).empty();
  return is_amazon ? url->authority : "";
}

}  // namespace

Client::Client(aws::BucketUrl url, Machine machine, Traffic& traffic)
    : url_(std::move(url)),
      machine_(std::move(machine)),
      traffic_(traffic),
      region_(FirstVariable(machine_, {"AWS_REGION", "AWS_DEFAULT_REGION"})) {
  if (region_.empty()) {
    region_ = "us-east-1";
  }
}

absl::StatusOr<Object> Client::Get(const std::string& name) {
  AURORA_ASSIGN_OR_RETURN(httpclient::Answer response, Send({Operation::kGet, "/" + url_.prefix + name}));
  AURORA_ASSIGN_OR_RETURN(std::string etag, EtagOf(response));
  return Object{std::move(response.body), std::move(etag)};
}

absl::StatusOr<std::string> Client::Put(const std::string& name, std::string_view bytes, const Condition& condition) {
  std::string lines = absl::StrCat("Content-Length: ", bytes.size(), "\r\n");
  // A bucket with Object Lock takes no object without a checksum. Unlike the newer ones, this one works in all stores.
  if (const std::string checksum = crypto::Md5Of(bytes); !checksum.empty()) {
    lines += "Content-MD5: " + crypto::Base64Encode(checksum) + "\r\n";
  }
  if (condition.has_value()) {
    lines += condition->empty() ? "If-None-Match: *\r\n" : "If-Match: " + *condition + "\r\n";
  }

  const absl::StatusOr<httpclient::Answer> response = Send({Operation::kPut, "/" + url_.prefix + name, lines, bytes});
  if (absl::IsNotFound(response.status())) {
    return absl::AbortedError("the object was deleted");
  }
  AURORA_RETURN_IF_ERROR(response.status());
  return EtagOf(*response);
}

absl::StatusOr<std::vector<Listed>> Client::List(const std::string& prefix) {
  const std::string first_page = "/?list-type=2&prefix=" + http::PercentEncoded(url_.prefix + prefix);
  std::vector<Listed> objects;
  std::string token;
  for (size_t pages = 0; pages + objects.size() < kListedMax; ++pages) {
    const std::string query = token.empty() ? "" : "&continuation-token=" + http::PercentEncoded(token);
    AURORA_ASSIGN_OR_RETURN(const httpclient::Answer response, Send({Operation::kList, first_page + query}));
    AURORA_ASSIGN_OR_RETURN(ListPage page, ParseListPage(response.body));
    for (Listed& object : page.objects) {
      if (object.name.starts_with(url_.prefix + prefix)) {
        object.name.erase(0, url_.prefix.size());
        objects.push_back(std::move(object));
      }
    }

    if (page.next_token.empty()) {
      return objects;
    }
    if (std::exchange(token, page.next_token) == page.next_token) {
      break;
    }
  }
  return Unavailable("the store's list of objects does not end; use a prefix that holds nothing else");
}

absl::Status Client::Delete(const std::string& name) {
  const absl::Status status = Send({Operation::kDelete, "/" + url_.prefix + name}).status();
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

absl::StatusOr<httpclient::Answer> Client::Send(const Request& request) {
  std::string redirect;
  for (int attempt = 1;; ++attempt) {
    AURORA_ASSIGN_OR_RETURN(const HttpRequest sent, Sign(request, redirect));
    ++traffic_.requests[static_cast<size_t>(request.operation)];
    traffic_.uploaded_bytes += request.body.size();
    const int64_t began_s = machine_.unix_s();
    absl::StatusOr<httpclient::Answer> response = machine_.send(sent);

    // The store may have closed the idle connection, so a request that fails at once gets one more attempt.
    if (!response.ok() && (attempt > 1 || machine_.unix_s() - began_s > 1)) {
      return Unavailable(absl::StrCat(sent.server.authority, " cannot be reached: ", response.status().message()));
    }
    if (!response.ok()) {
      continue;
    }

    traffic_.downloaded_bytes += response->body.size();
    absl::Status status = StatusOf(*response);
    if (status.ok()) {
      return response;
    }
    if (attempt == kAttemptsMax || !Apply(RemedyFor(*response), attempt, redirect)) {
      return status;
    }
  }
}

bool Client::Apply(const Remedy& remedy, int attempt, std::string& redirect) {
  switch (remedy.kind) {
    case Remedy::Kind::kWait:
      machine_.back_off(kFirstBackoff * (1 << attempt));
      return true;
    case Remedy::Kind::kRegion:
      return std::exchange(region_, remedy.value) != remedy.value;
    case Remedy::Kind::kHost:
      redirect = HostOfAmazon(remedy.value);
      return !redirect.empty();
    case Remedy::Kind::kClock: {
      absl::Time time;
      const bool has_time = absl::ParseTime("%a, %d %b %Y %H:%M:%S GMT", remedy.value, &time, nullptr);
      clock_offset_s_ = has_time ? absl::ToUnixSeconds(time) - machine_.unix_s() : 0;
      return has_time;
    }
    case Remedy::Kind::kNewKeys:
      keys_.reset();
      return true;
    case Remedy::Kind::kNone:
      break;
  }
  return false;
}

absl::StatusOr<HttpRequest> Client::Sign(const Request& request, const std::string& redirect) {
  AURORA_ASSIGN_OR_RETURN(http::Url server, BucketRoot());
  AURORA_RETURN_IF_ERROR(RefreshKeys());
  std::string target = std::exchange(server.path, "") + request.path;
  if (!redirect.empty()) {
    AURORA_ASSIGN_OR_RETURN(server, http::ParseBaseUrl("https://" + redirect));
  }

  const char* const method = kMethods[static_cast<size_t>(request.operation)];
  const aws::Signer signer(*keys_, region_, "s3");
  std::string lines(signer.BytesMax(), '\0');
  http::Buffer buffer{std::span<char>(lines)};
  signer.Sign({.method = method,
               .target = target,
               .host = server.authority,
               .content_type = "",
               .body = crypto::Sha256Of(request.body)},
              UnixS(), buffer);
  lines.resize(buffer.size());
  return HttpRequest{std::move(server), method, std::move(target), lines + request.lines, request.body};
}

absl::StatusOr<http::Url> Client::BucketRoot() const {
  const std::string endpoint = FirstVariable(machine_, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  if (!endpoint.empty()) {
    absl::StatusOr<http::Url> root = http::ParseBaseUrl(endpoint);
    AURORA_RETURN_IF_ERROR(
        WithContext("AWS_ENDPOINT_URL_S3 is not allowed, want a URL such as https://HOST:PORT", root.status()));
    root->path += "/" + url_.bucket;
    return root;
  }

  // Amazon's certificates do not cover a bucket whose name has a dot.
  const std::string host = "s3." + region_ + (region_.starts_with("cn-") ? ".amazonaws.com.cn" : ".amazonaws.com");
  const bool has_dot = url_.bucket.find('.') != std::string::npos;
  return http::ParseBaseUrl("https://" + (has_dot ? host + "/" + url_.bucket : url_.bucket + "." + host));
}

// Keys are replaced after half of their life, so a source that fails for a while does no harm.
absl::Status Client::RefreshKeys() {
  const int64_t now_s = UnixS();
  if (keys_.has_value() && now_s < refresh_at_s_) {
    return absl::OkStatus();
  }

  const aws::IdentityTools tools{machine_.variable, machine_.read, std::bind_front(&Client::CallForKeys, this), now_s};
  absl::StatusOr<aws::Token> token = aws::FetchDefaultKeys(region_, tools);
  if (!token.ok()) {
    refresh_at_s_ = now_s + kRefreshRetrySeconds;
    if (keys_.has_value() && now_s < keys_end_s_) {
      return absl::OkStatus();
    }
    return PermissionDenied(absl::StrCat("this node has no AWS credentials (", token.status().message(),
                                         "): give it a role, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"));
  }

  const bool fits_a_header = std::ranges::all_of(token->text, [](char c) { return c > ' ' && c <= '~'; });
  keys_ = fits_a_header ? aws::ParseKeys(token->text) : std::nullopt;
  crypto::Wipe(token->text);
  refresh_at_s_ = now_s + std::max(token->lives_s / 2, kRefreshRetrySeconds);
  keys_end_s_ = now_s + token->lives_s;
  return keys_.has_value() ? absl::OkStatus()
                           : PermissionDenied("the AWS credentials contain a colon, a space or a control character");
}

// Metadata services belong to the machine, so only the POST to STS may take the proxy.
absl::StatusOr<std::string> Client::CallForKeys(const aws::Call& call) const {
  const std::string_view address = http::PathOf(call.url);
  AURORA_ASSIGN_OR_RETURN(http::Url server, http::ParseBaseUrl(address));
  std::string target = std::exchange(server.path, "");
  target += target.empty() || address.ends_with('/') ? "/" : "";
  target += call.url.substr(address.size());

  const absl::StatusOr<httpclient::Answer> response =
      machine_.send({server, call.method, target, call.lines, call.body, /*may_use_proxy=*/call.method == "POST"});
  AURORA_RETURN_IF_ERROR(WithContext(server.authority, response.status()));
  if (response->status != 200) {
    return Unavailable(absl::StrCat(server.authority, " returned ", response->status));
  }
  return response->body;
}

}  // namespace aurora::s3
