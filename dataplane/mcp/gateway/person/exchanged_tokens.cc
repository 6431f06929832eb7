#include "dataplane/mcp/gateway/person/exchanged_tokens.h"

#include <algorithm>

#include "dataplane/base/json/json_writer.h"
#include "shared/crypto/sha256.h"
#include "shared/http/url.h"
#include "shared/signin/tokens.h"

namespace aurora::mcp {
namespace {

class TokenCall final : public steps::Calls {
 public:
  TokenCall(ServerPtr server, std::string_view subject_token) : server_(std::move(server)) {
    std::string form = server_->exchange.form;
    http::PercentEncode(subject_token, [&form](std::string_view part) { form += part; });
    const model::Provider& endpoint = server_->exchange.endpoint;
    request_ = "POST " + endpoint.base_path + " HTTP/1.1\r\n" + endpoint.constant_lines +
               "Accept: application/json\r\nContent-Type: application/x-www-form-urlencoded\r\nContent-Length: " +
               std::to_string(form.size()) + "\r\n\r\n" + form;
  }

  bool Next(steps::Call& call) override {
    call = {.server = &server_->exchange.endpoint,
            .request = request_,
            .answer_bytes_max = size_t{32} << 10,
            .fresh = true};
    return !std::exchange(sent_, true);
  }

  bool OnReply(size_t /*id*/, const Reply& reply) override {
    if (reply.head == nullptr) {
      failure_ = reply.problem;
      return false;
    }
    dialect::JsonTree tree;
    const Json body = tree.Parse(reply.body) ? tree.root() : Json();
    std::string token;
    dialect::AppendUnescaped(token, body["access_token"].text());
    if (reply.head->status == 200 && signin::IsBearerToken(token)) {
      token_ = std::move(token);
      lifetime_ = Duration::Millis(std::clamp<int64_t>(body["expires_in"].Int().value_or(60), 1, 3600) * 900);
      return false;
    }
    // The description is left out, because it may repeat the person's token.
    const std::string_view code = body["error"].text();
    const bool is_code =
        code.size() <= 32 && code.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string_view::npos;
    failure_ = is_code && !code.empty() ? std::string(code) : "status " + std::to_string(reply.head->status);
    return false;
  }

  ExchangedTokens::Token Result(Instant now) const {
    return {.value = token_,
            .problem = token_.empty() ? "is called as the person, and the token exchange failed: " + failure_ : "",
            .running = false,
            .renew_at = now + lifetime_};
  }

 private:
  const ServerPtr server_;
  std::string request_;
  bool sent_ = false;
  std::string token_;
  std::string failure_ = "no response in time";
  Duration lifetime_ = Duration::Seconds(1);  // also a failure is kept, so that no client can exchange without a pause
};

}  // namespace

std::shared_ptr<ExchangedTokens::Token> ExchangedTokens::Get(const ServerPtr& server, std::string_view subject_token) {
  const crypto::Digest digest = crypto::Sha256Of(subject_token);
  const std::string name = server->identity + std::string(digest.begin(), digest.end());
  if (tokens_.size() >= kTokensMax / 2) {
    older_ = std::exchange(tokens_, {});
  }
  std::shared_ptr<Token>& token = tokens_[name];
  if (auto older = older_.extract(name); !older.empty()) {
    token = std::move(older.mapped());
  }
  if (token == nullptr || (!token->running && (token->rejected || now_ >= token->renew_at))) {
    token = std::make_shared<Token>();
    auto call = std::make_shared<TokenCall>(server, subject_token);
    run_(call, [this, call, token] { *token = call->Result(now_); });
  }
  return token;
}

}  // namespace aurora::mcp
