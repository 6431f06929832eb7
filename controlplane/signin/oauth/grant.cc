#include "controlplane/signin/oauth/grant.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "shared/base/status.h"
#include "shared/http/message.h"

namespace aurora::signin {
namespace {

absl::StatusOr<std::string> ParseOneResource(const Settings& settings, std::string_view url) {
  constexpr std::string_view kServers = "/mcp/";
  const std::string& origin = settings.public_url;
  if (http::EqualsIgnoreCase(url.substr(0, origin.size()), origin)) {
    std::string_view path = url.substr(origin.size());
    path.remove_suffix(path.ends_with('/') ? 1 : 0);
    const auto of_name = [](unsigned char c) { return absl::ascii_isalnum(c) || c == '-' || c == '_'; };
    if (path.empty() || path == "/mcp" ||
        (path.starts_with(kServers) && path != kServers && path.size() <= 64 &&
         std::ranges::all_of(path.substr(kServers.size()), of_name))) {
      return std::string(path);
    }
  }
  return InvalidArgument("resource is '" + std::string(url.substr(0, 100)) + "'. Allowed are " + origin +
                         ", its /mcp and its /mcp/NAME.");
}

}  // namespace

void Grant::TakeIdpTokens(const UpstreamTokens& tokens, const Policy& policy) {
  idp_refresh_token = tokens.refresh_token.empty() ? idp_refresh_token : tokens.refresh_token;
  if (access.upstream_url.empty()) {
    // A token that is too long must not cost the person the models.
    constexpr size_t kFittingBytes = (kDelegatingTokenBytesMax - kAccessTokenBytesMax) * 3 / 4;
    const bool kept = policy.exchanges && (!access.resource.empty() || tokens.access_token.size() <= kFittingBytes);
    access.upstream_token = kept ? tokens.access_token : "";
    upstream_expires_s = kept ? tokens.expires_s : 0;
  }
}

void Grant::TakeRelayTokens(const UpstreamTokens& tokens) {
  relay.refresh_token = tokens.refresh_token.empty() ? relay.refresh_token : tokens.refresh_token;
  access.upstream_token = tokens.access_token;
  upstream_expires_s = tokens.expires_s;
}

Response IssueTokens(const Context& context, Grant grant, Product product, int64_t lifetime_s) {
  const int64_t now_s = context.now_s();
  if (grant.upstream_expires_s > now_s) {
    lifetime_s = std::min(lifetime_s, grant.upstream_expires_s - now_s);
  }
  lifetime_s = std::clamp<int64_t>(grant.ends_s - now_s, 0, lifetime_s);
  grant.access.expires_s = now_s + 1 + lifetime_s;  // rounded up, so that it lasts as long as the client is told
  ++grant.counter;
  const std::string access = context.sealer.Seal(
      product == Product::kPersonalKey ? TokenType::kPersonalKey : TokenType::kAccess, grant.access);
  const std::string refresh = context.sealer.Seal(TokenType::kRefresh, grant);
  const size_t bytes_max = grant.access.upstream_token.empty() ? kAccessTokenBytesMax : kDelegatingTokenBytesMax;
  if (access.size() > bytes_max || refresh.size() > kBodyBytesMax * 3 / 4) {
    return InvalidGrant("The group's name or an upstream token is too long. The access token would have " +
                        std::to_string(access.size()) + " of at most " + std::to_string(bytes_max) +
                        " bytes, and the refresh token " + std::to_string(refresh.size()) + " of 24576.");
  }
  nlohmann::json body = {
      {"access_token", access}, {"token_type", "Bearer"}, {"expires_in", lifetime_s}, {"email", grant.name}};
  if (product == Product::kSession) {
    body["refresh_token"] = refresh;
  }
  return JsonResponse(200, openid::ToText(body));
}

absl::StatusOr<std::string> ParseResource(const Settings& settings, std::string_view urls) {
  std::string narrowest;
  for (const absl::string_view url : absl::StrSplit(Absl(urls), ' ')) {
    AURORA_ASSIGN_OR_RETURN(const std::string path, ParseOneResource(settings, Std(url)));
    if (ResourceCovers(narrowest, path)) {
      narrowest = path;
    } else if (!ResourceCovers(path, narrowest)) {
      return InvalidArgument("resource names two MCP servers. Name one, or " + settings.public_url + "/mcp for all.");
    }
  }
  return narrowest;
}

}  // namespace aurora::signin
