#include "controlplane/webhooks/sender/endpoint.h"

#include <memory>
#include <string_view>

#include "absl/strings/numbers.h"
#include "controlplane/webhooks/queue/message.h"
#include "shared/base/status.h"
#include "shared/crypto/seal.h"
#include "shared/http/url.h"
#include "shared/httpclient/connection.h"
#include "shared/httpclient/proxy_rules.h"
#include "shared/schema/kinds.h"

namespace aurora::webhooks {
namespace {

constexpr size_t kResponseBytesMax = size_t{1} << 20;

absl::StatusOr<crypto::Secret> Decrypt(const config::Config& config, const v1::WebhookSpec& webhook,
                                       const std::string& field, const v1::SecretText& text) {
  if (text.sealed().empty()) {
    return crypto::Secret();
  }
  const crypto::SealKeys keys(config.storage.encryption_key, config.storage.encryption_key_previous);
  absl::StatusOr<crypto::Secret> opened =
      crypto::Open(keys, text.sealed(), std::string(schema::kWebhook) + "/" + webhook.name() + "/" + field);
  return opened.ok() ? std::move(opened) : WithContext("cannot decrypt the " + field, opened.status());
}

// `url`: the whole text of `at`, which has neither its query nor a slash at the end.
std::string TargetOf(std::string_view url, const http::Url& at) {
  const std::string_view address = http::PathOf(url);
  return at.path + (at.path.empty() || address.ends_with('/') ? "/" : "") + std::string(url.substr(address.size()));
}

absl::StatusOr<httpclient::Answer> Send(const config::Config& config, const v1::WebhookSpec& webhook,
                                        const Event& event, int64_t unix_s, const std::atomic<bool>& cancel) {
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret url, Decrypt(config, webhook, "url", webhook.url()));
  AURORA_ASSIGN_OR_RETURN(const crypto::Secret secret, Decrypt(config, webhook, "secret", webhook.secret()));
  AURORA_ASSIGN_OR_RETURN(const httpclient::ProxyRules proxies, httpclient::ProxyRules::Create(config.proxy));
  const absl::StatusOr<http::Url> at = http::ParseBaseUrl(http::PathOf(url.Reveal()));
  if (!at.ok()) {
    return InvalidArgument("the stored url is invalid");
  }
  const httpclient::Proxy* const proxy = proxies.For(at->host, at->port, at->tls);
  const httpclient::Server server{.host = at->host,
                                  .port = at->port,
                                  .tls = at->tls,
                                  .public_only = !config.admin.allow_private_networks,
                                  .refusal = "a private address, and admin.allow_private_networks is false"};
  AURORA_ASSIGN_OR_RETURN(
      const std::unique_ptr<httpclient::Connection> connection,
      httpclient::Connection::Open(server, {.total = Duration::Seconds(5), .proxy = proxy, .cancel = &cancel}));
  const bool absolute = proxy != nullptr && !at->tls;
  const std::string body = webhook.format() == v1::WEBHOOK_FORMAT_SLACK ? SlackBody(event) : StandardBody(event);
  const crypto::Secret request(
      "POST " + (absolute ? "http://" + at->authority : "") + TargetOf(url.Reveal(), *at) +
      " HTTP/1.1\r\nHost: " + at->authority + "\r\n" + (absolute ? proxy->authorization_line : "") +
      SignatureLines(secret.Reveal(), event.id, unix_s, body) +
      "User-Agent: aurora\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) +
      "\r\nConnection: close\r\n\r\n" + body);
  return connection->Send(request.Reveal(), kResponseBytesMax, Duration::Seconds(10));
}

}  // namespace

Outcome Post(const config::Config& config, const v1::WebhookSpec& webhook, const Event& event, int64_t unix_s,
             const std::atomic<bool>& cancel) {
  const absl::StatusOr<httpclient::Answer> response = Send(config, webhook, event, unix_s, cancel);
  if (absl::IsResourceExhausted(response.status())) {  // only the bodies of successes are read
    return {.status = 200, .error = ""};
  }
  if (!response.ok()) {
    return {.error = std::string(Std(response.status().message()))};
  }
  Outcome outcome{.status = response->status, .error = ""};
  if (response->status < 200 || response->status >= 300) {
    outcome.error = "the endpoint returned " + std::to_string(response->status);
    int32_t seconds = 0;
    outcome.retry_after_ms = absl::SimpleAtoi(response->retry_after, &seconds) ? int64_t{seconds} * 1000 : 0;
  }
  return outcome;
}

bool CanDecrypt(const config::Config& config, const v1::WebhookSpec& webhook) {
  return Decrypt(config, webhook, "url", webhook.url()).ok();
}

}  // namespace aurora::webhooks
