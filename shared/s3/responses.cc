#include "shared/s3/responses.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "shared/aws/xml.h"
#include "shared/base/status.h"

namespace aurora::s3 {
namespace {

// Returns the text if it is safe in a message and in a host name, and otherwise "".
std::string PlainWord(std::string_view text) {
  constexpr size_t kWordBytesMax = 64;
  const auto is_plain = [](char c) { return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-'; };
  return text.size() <= kWordBytesMax && std::ranges::all_of(text, is_plain) ? std::string(text) : "";
}

std::string CodeOf(const httpclient::Answer& response) {
  return PlainWord(aws::XmlText(response.body, "Code"));
}

// The text ends up in logs and in /readyz, so it keeps only printable ASCII.
std::string MessageOf(const httpclient::Answer& response) {
  constexpr size_t kMessageBytesMax = 400;
  std::string message = aws::XmlText(response.body, "Message").substr(0, kMessageBytesMax);
  std::ranges::replace_if(message, [](char c) { return !absl::ascii_isprint(static_cast<unsigned char>(c)); }, ' ');
  return message;
}

}  // namespace

absl::Status StatusOf(const httpclient::Answer& response) {
  if (response.status / 100 == 2) {
    return absl::OkStatus();
  }

  const std::string code = CodeOf(response);
  const std::string message = MessageOf(response);
  const std::string what = absl::StrCat("the store returned ", response.status, code.empty() ? "" : " ", code,
                                        message.empty() ? "" : " (" + message + ")");
  if (code == "NoSuchBucket") {
    return Unavailable(what + ": create the bucket, or correct storage.bucket_url");
  }
  if (code == "NoSuchKey") {
    return NotFound(what);
  }
  if (response.status == 412 || code == "ConditionalRequestConflict") {
    return absl::AbortedError(what);
  }
  if (response.status == 501) {
    return absl::UnimplementedError(what);
  }
  if (message.contains("kms:") || aws::XmlText(response.body, "Code").starts_with("KMS.")) {
    return PermissionDenied(what + ": enable the bucket's key in KMS, and allow kms:GenerateDataKey and kms:Decrypt");
  }
  if (code == "AccessDenied") {
    return PermissionDenied(what + ": allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket");
  }
  if (response.status == 401 || response.status == 403) {
    return PermissionDenied(what + ": check this node's AWS credentials");
  }

  // A 404 without a code comes from some other server, and must not pass for an empty bucket.
  return Unavailable(code.empty() && response.status < 500 ? what + ": check AWS_ENDPOINT_URL_S3" : what);
}

Remedy RemedyFor(const httpclient::Answer& response) {
  using Kind = Remedy::Kind;
  const std::string code = CodeOf(response);
  if (code == "RequestTimeTooSkewed") {
    return {Kind::kClock, std::string(response.Header("date"))};
  }
  if (code == "ExpiredToken" || code == "TokenRefreshRequired") {
    return {Kind::kNewKeys};
  }
  if (response.status == 307) {
    return {Kind::kHost, response.location};
  }

  if (response.status == 301 || response.status == 400) {
    const std::string of_header = PlainWord(response.Header("x-amz-bucket-region"));
    const std::string region = of_header.empty() ? PlainWord(aws::XmlText(response.body, "Region")) : of_header;
    if (!region.empty() && code != "RequestTimeout") {
      return {Kind::kRegion, region};
    }
  }

  const bool is_server_error = response.status >= 500 && response.status != 501;
  const bool is_transient = is_server_error || response.status == 429 || code == "RequestTimeout";
  return {is_transient ? Kind::kWait : Kind::kNone};
}

absl::StatusOr<ListPage> ParseListPage(std::string_view xml) {
  absl::Status malformed = Unavailable("the store's list of objects is malformed");
  if (xml.find("</ListBucketResult>") == std::string_view::npos) {
    return malformed;
  }

  ListPage page;
  for (const std::string_view entry : aws::XmlElements(xml, "Contents")) {
    Listed& object = page.objects.emplace_back(Listed{aws::XmlText(entry, "Key"), aws::XmlText(entry, "ETag")});
    if (object.name.empty() || !absl::SimpleAtoi(aws::XmlText(entry, "Size"), &object.bytes)) {
      return malformed;
    }
  }

  // A page may be short or empty although more follow.
  if (aws::XmlText(xml, "IsTruncated") == "true") {
    page.next_token = aws::XmlText(xml, "NextContinuationToken");
    if (page.next_token.empty()) {
      return Unavailable("the store does not support ListObjectsV2");
    }
  }
  return page;
}

}  // namespace aurora::s3
