#include "controlplane/webhooks/queue/message.h"

#include "shared/base/civil.h"
#include "shared/base/json_string.h"
#include "shared/crypto/encoding.h"
#include "shared/crypto/secret.h"
#include "shared/crypto/sha256.h"

namespace aurora::webhooks {
namespace {

std::string JsonString(std::string_view text) {
  std::string out = "\"";
  EscapeJson(text, JsonNewline::kShort, [&out](std::string_view part) { out += part; });
  return out + "\"";
}

// Slack reads these three as control characters.
std::string EscapeForSlack(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string_view(&c, 1);
  }
  return out;
}

}  // namespace

std::string StandardBody(const Event& event) {
  std::string time;
  AppendRfc3339(time, event.at_ms / 1000);
  return R"({"type":)" + JsonString(event.type) + R"(,"timestamp":)" + JsonString(time) + R"(,"data":{"severity":)" +
         JsonString(event.severity) + R"(,"message":)" + JsonString(event.message) + R"(,"node_id":)" +
         JsonString(event.node_id) + (event.details.empty() ? "" : R"(,"details":)" + event.details) + "}}";
}

std::string SlackBody(const Event& event) {
  const std::string text = JsonString(EscapeForSlack("Aurora " + event.severity + ": " + event.message));
  const std::string origin = JsonString(EscapeForSlack(event.type + " on " + event.node_id));
  return R"({"text":)" + text + R"(,"mrkdwn":false,"parse":"none","unfurl_links":false,"unfurl_media":false,)" +
         R"("blocks":[{"type":"section","text":{"type":"plain_text","emoji":false,"text":)" + text + "}}," +
         R"({"type":"context","elements":[{"type":"plain_text","emoji":false,"text":)" + origin + "}]}]}";
}

std::string SignatureLines(std::string_view secret, std::string_view id, int64_t unix_s, std::string_view body) {
  const std::string time = std::to_string(unix_s);
  std::string lines = "webhook-id: " + std::string(id) + "\r\nwebhook-timestamp: " + time + "\r\n";
  if (!secret.empty()) {
    const crypto::Secret key(crypto::Base64Decode(secret.substr(secret.find('_') + 1)).value_or(""));
    const crypto::Digest mac = crypto::HmacSha256(key.Reveal(), std::string(id) + "." + time + "." + std::string(body));
    lines += "webhook-signature: v1," + crypto::Base64Encode({reinterpret_cast<const char*>(mac.data()), mac.size()});
    lines += "\r\n";
  }
  return lines;
}

}  // namespace aurora::webhooks
