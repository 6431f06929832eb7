#include <utility>

#include "dataplane/telemetry/otlp/clock.h"
#include "dataplane/telemetry/otlp/http_response.h"
#include "dataplane/telemetry/otlp/sender.h"
#include "shared/http/deflate.h"
#include "shared/http/encoder.h"
#include "shared/http/url.h"
#include "shared/httpclient/connection.h"
#include "shared/uv/loop.h"

namespace aurora::otlp {
namespace {

class HttpSender final : public Sender {
 public:
  HttpSender(httpclient::Server server, const httpclient::Proxy* proxy, std::string head, bool gzip)
      : server_(std::move(server)),
        proxy_(proxy == nullptr ? nullptr : std::make_unique<httpclient::Proxy>(*proxy)),
        head_(std::move(head)),
        gzip_(gzip) {}

  telemetry::Reply Send(std::string_view message, Duration timeout, const std::atomic<bool>& cancel) override {
    constexpr size_t kBodyMax = 64 << 10;
    const std::string packed = gzip_ ? http::Gzip(message) : std::string();
    const std::string_view body = gzip_ ? std::string_view(packed) : message;
    std::string request = head_;
    http::AppendHeader(request, "Content-Length", body.size());
    request += "\r\n";
    request += body;
    const Instant began = uv::Loop::Now();
    const bool kept = connection_ != nullptr;
    absl::StatusOr<httpclient::Answer> answer = Exchange(request, kBodyMax, timeout, cancel);
    // The collector may have closed the kept connection. One that is only slow must not get the message twice.
    if (!answer.ok() && kept && !cancel.load() && uv::Loop::Now() - began < timeout / 2) {
      connection_.reset();
      answer = Exchange(request, kBodyMax, timeout, cancel);
    }
    if (!answer.ok() || !answer->reusable) {
      connection_.reset();
    }
    if (!answer.ok()) {
      return {.kind = telemetry::Reply::Kind::kLater,
              .pause = {},
              .rejected = 0,
              .why = std::string(Std(answer.status().message()))};
    }
    return ReadHttpResponse(answer->status, answer->retry_after, answer->body, UnixMicros());
  }

 private:
  absl::StatusOr<httpclient::Answer> Exchange(std::string_view request, size_t body_max, Duration timeout,
                                              const std::atomic<bool>& cancel) {
    if (connection_ == nullptr) {
      AURORA_ASSIGN_OR_RETURN(
          connection_, httpclient::Connection::Open(
                           server_, {.connect = timeout, .total = timeout, .proxy = proxy_.get(), .cancel = &cancel}));
    }
    return connection_->Send(request, body_max, timeout);
  }

  const httpclient::Server server_;
  const std::unique_ptr<httpclient::Proxy> proxy_;  // null: a direct connection
  const std::string head_;                          // without Content-Length and the blank line
  const bool gzip_;
  std::unique_ptr<httpclient::Connection> connection_;  // kept between messages
};

}  // namespace

absl::StatusOr<std::unique_ptr<Sender>> MakeHttpSender(const Collector& collector) {
  AURORA_ASSIGN_OR_RETURN(const http::Url url, http::ParseBaseUrl(collector.url));
  const httpclient::Proxy* const proxy = collector.proxies.For(url.host, url.port, url.tls);
  const bool absolute = proxy != nullptr && !url.tls;
  std::string head = "POST " + (absolute ? "http://" + url.authority : "") + (url.path.empty() ? "/" : url.path) +
                     " HTTP/1.1\r\n" + (absolute ? proxy->authorization_line : "");
  http::AppendHeader(head, "Host", url.authority);
  http::AppendHeader(head, "User-Agent", "aurora/" + collector.version);
  http::AppendHeader(head, "Content-Type", "application/x-protobuf");
  if (collector.gzip) {
    http::AppendHeader(head, "Content-Encoding", "gzip");
  }
  for (const auto& [name, value] : collector.headers) {
    http::AppendHeader(head, name, value);
  }
  httpclient::Server server{.host = url.host,
                            .port = url.port,
                            .tls = url.tls,
                            .ca_file = collector.ca_file,
                            .certificate_file = collector.certificate_file,
                            .key_file = collector.key_file};
  return std::make_unique<HttpSender>(std::move(server), proxy, std::move(head), collector.gzip);
}

}  // namespace aurora::otlp
